# shellcheck shell=bash
# The summary with which bin/test ends: what ran, and what did not. Sourced by a script that has `root`.
# shellcheck disable=SC2154

summary_steps=()
summary_outcome='was interrupted'
test_logs=$root/target/test-logs

# begin_summary: forgets the classes of earlier runs.
begin_summary() { rm -rf "$test_logs"; }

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

# end_summary: all steps have ended. The exit code does not say so, since it is 0 in the trap of a script that a signal ends.
end_summary() { summary_outcome=passed; }

# print_summary EXIT_CODE
print_summary() {
  local code=$1
  printf '\nSummary of bin/test\n'
  if [[ -e "$test_logs/summary.txt" ]]; then cat "$test_logs/summary.txt"; fi
  printf '  %s\n' ${summary_steps[@]+"${summary_steps[@]}"}
  printf 'bin/test %s after %s s\n' "$( ((code == 0)) && echo "$summary_outcome" || echo FAILED)" "$SECONDS"
}
