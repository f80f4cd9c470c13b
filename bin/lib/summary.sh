# shellcheck shell=bash
# The summary with which bin/test ends: what ran, and what did not. Sourced by a script that has `root`.
# shellcheck disable=SC2154

summary_steps=()
summary_outcome='was interrupted'
summary_stamp=$root/target/test-run-started

# begin_summary: the summary counts only the reports that are written from now on.
begin_summary() {
  mkdir -p "${summary_stamp%/*}"
  touch "$summary_stamp"
}

# step TITLE COMMAND...: runs the command, prints and notes how it ended, and returns its exit code.
step() {
  local started=$SECONDS code=0 outcome=passed
  "${@:2}" || code=$?
  if ((code != 0)); then outcome=FAILED; fi
  summary_steps+=("$(printf '%-8s %s (%s s)' "$outcome" "$1" $((SECONDS - started)))")
  printf 'bin/test: %s\n' "${summary_steps[${#summary_steps[@]} - 1]}"
  return "$code"
}

# not_run TITLE REASON
not_run() { summary_steps+=("not run  $1: $2"); }

# summarise_module MODULE: prints its counts, and each test class that failed or skipped tests, with the first failure and the first
# reason for skipping. The end of the log may be all that is left of a run, so it has to say what failed.
summarise_module() {
  { find "$root/$1/target/surefire-reports" -name 'TEST-*.xml' -newer "$summary_stamp" -exec cat {} + 2>/dev/null || true; } |
    awk -v module="$1" '
      function attribute(name) {
        return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
      }
      /<testsuite / { class = attribute("name"); sub(/.*\./, "", class) }
      /^ *<testcase / { tests++; test = attribute("name") }
      /^ *<(failure|error)[ >]/ {
        failed++
        if (!failures[class]++) causes[class] = test ": " attribute("type") ": " substr(attribute("message"), 1, 600)
      }
      /^ *<skipped/ {
        skipped++
        if (!skips[class]++) {
          reason = attribute("message")
          if (reason == "") { reason = $0; sub(/.*(Exception: |<skipped)/, "", reason) }
          reasons[class] = substr(reason, 1, 100)
        }
      }
      END {
        if (tests == 0) printf "  %-32s no test ran\n", module
        else printf "  %-32s %5d passed, %d failed, %d skipped\n", module, tests - failed - skipped, failed, skipped
        for (class in failures) printf "      FAILED  %d of %s, first %s\n", failures[class], class, causes[class]
        for (class in skips) printf "      skipped %d of %s: %s\n", skips[class], class, reasons[class]
      }'
}

# end_summary: all steps have ended. The exit code does not say so, since it is 0 in the trap of a script that a signal ends.
end_summary() { summary_outcome=passed; }

print_summary() {
  local code=$? module
  printf '\nSummary of bin/test\n'
  while read -r module; do summarise_module "$module"; done < <(sed -n 's|.*<module>\(.*\)</module>.*|\1|p' "$root/pom.xml")
  printf '  %s\n' ${summary_steps[@]+"${summary_steps[@]}"}
  printf 'bin/test %s after %s s\n' "$( ((code == 0)) && echo "$summary_outcome" || echo FAILED)" "$SECONDS"
}
