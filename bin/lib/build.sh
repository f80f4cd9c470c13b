# shellcheck shell=bash
# Builds the programs of a module when they are older than their sources; sourced, after jdk.sh, by scripts that have `root` and a
# function `say`.
# shellcheck disable=SC2154

# choose_module MODULE: sets what the functions below work on. `build_modules` are those whose classes the programs run.
choose_module() {
  build_module=$1
  case $1 in
    verification/attack) build_modules=(verification/{test-support,rig} rdma-core testkit lease structures replication tools examples "$1") ;;
    verification/trials) build_modules=(verification/{test-support,rig} rdma-core testkit lease structures replication "$1") ;;
    verification/*) build_modules=(verification/test-support rdma-core testkit lease structures "$1") ;;
    benchmarks) build_modules=(verification/{test-support,rig} rdma-core lease structures replication examples "$1") ;;
    *) build_modules=(rdma-core lease structures replication "$1") ;;
  esac
  class_path_file=$root/$build_module/target/classpath
  build_state=$root/target/leasehold
  build_stamp=$build_state/built-${build_module##*/}
  build_log=$build_state/build-${build_module##*/}.log
  build_wait_seconds=600
}

# program_class_path: of the chosen module, once it is built.
program_class_path() { printf '%s\n' "$root/$build_module/target/classes:$(<"$class_path_file")"; }

# is_stale: whether a source or POM is newer than the last good build, or that build is gone.
is_stale() {
  local one watched=("$root/pom.xml")
  [[ -e "$build_stamp" && -s "$class_path_file" ]] || return 0
  for one in "${build_modules[@]}"; do
    [[ -d "$root/$one/target/classes" ]] || return 0
    watched+=("$root/$one/pom.xml" "$root/$one/src/main")
  done
  # Directories count too: a deleted file leaves its trace there.
  [[ -n "$(find "${watched[@]}" -newer "$build_stamp" -print -quit)" ]]
}

# build JDK: compiles into the class directories, which a running program survives better than a rewritten jar.
build() {
  local jdk=$1
  prepare_maven "$jdk" || return 1
  say "building ... (first run downloads dependencies, about a minute)" >&2
  # The stamp is as old as the start: an edit during the build makes it stale again.
  touch "$build_stamp.started"
  # Warnings stay in the log, unlike with -q: javac fails on them.
  if ! (cd "$root" && mvn -B -ntp -Dstyle.color=never -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
      -Dmaven.test.skip=true process-classes -pl "$build_module" -am) >"$build_log" 2>&1 </dev/null; then
    say "the build failed; the end of its log:" >&2
    tail -n 30 "$build_log" >&2
    say "the whole log is in $build_log" >&2
    return 1
  fi
  mv "$build_stamp.started" "$build_stamp"
}

# build_if_stale JDK: one build at a time, the others wait and find it done.
build_if_stale() {
  is_stale || return 0
  mkdir -p "$build_state"
  (
    if command -v flock >/dev/null && ! flock -w "$build_wait_seconds" 9; then
      say "another launch has been building for $build_wait_seconds s: see $build_log" >&2
      exit 1
    fi
    # The build itself must not inherit the lock: it would hold it after we are gone.
    if is_stale; then build "$1" 9>&-; fi
  ) 9>"$build_state/lock"
}
