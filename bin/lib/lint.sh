# shellcheck shell=bash
# Error Prone and NullAway. Sourced by a script that has `root`, and has prepared Maven.
# shellcheck disable=SC2154

lint_module=$root/verification/checks
lint_work=$root/target/lint
lint_process=

# libraries_of MODULE...: prints their class path without Leasehold's own classes.
libraries_of() {
  local module
  for module in "$@"; do
    if [[ -d "$module/src" ]]; then tr : '\n' <"$module/target/test-classpath" && echo; fi
  done | grep '\.jar$' | grep -v '/leasehold-[^/]*$' | awk '!seen[$0]++' | paste -sd : -
}

# start_lint: starts it beside the build and the tests. At a lower priority it would never end on a busy machine.
start_lint() {
  local own all
  mvn -B -ntp -q test-compile -Dmaven.main.skip -Dmaven.test.skip -Dmaven.resources.skip -Denforcer.skip
  own=$(libraries_of "$lint_module")
  # The client of etcd, in the benchmarks, brings an older Vert.x.
  all=$(libraries_of "$lint_module" "$root/integrations/vertx" "$root"/* "$root"/integrations/* "$root"/verification/*)
  rm -rf "$lint_work"
  mkdir -p "$lint_work"
  (cd "$root" && find . -name '*.java' | cut -c 3- | sort >"$lint_work/sources")
  (
    cd "$lint_module" || exit
    "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -proc:none -d "$lint_work" \
      -cp "src/test/java:$root/verification/test-support/src/main/java:$own" src/test/java/io/leasehold/checks/Lint.java
    exec "$JAVA_HOME/bin/java" "@$root/.mvn/jvm.config" @javac-internals.args -Xms2g -Xmx3g -XX:+UnlockDiagnosticVMOptions \
      -XX:-BytecodeVerificationRemote -cp "$lint_work:$own" io.leasehold.checks.Lint "$all" "$lint_work/sources"
  ) >"$lint_work/log" 2>&1 &
  lint_process=$!
}

# await_lint: prints the findings, and fails if there are any.
await_lint() {
  local code=0
  wait "$lint_process" || code=$?
  lint_process=
  cat "$lint_work/log"
  return "$code"
}

# stop_lint: for a script that ends early.
stop_lint() { if [[ -n "$lint_process" ]]; then kill "$lint_process" 2>/dev/null || true; fi; }
