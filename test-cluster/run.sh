#!/usr/bin/env bash
# Runs a program on every client of a cluster at once, and gathers what each of them says.
set -euo pipefail

# shellcheck source=test-cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  cat <<'USAGE'
Usage: run.sh [--name NAME] [--seconds N] CLASS [ARGUMENT...]

Runs an example, or any other class with a main method, or a class of tests, on all clients of the cluster. All start at
the same moment: they wait for each other at a barrier. CLASS is a name with or without its package. Ends with the exit
code of the first client that failed, and 124 if it was out of time.

In the arguments {host} stands for the number of the client, from 1, {hosts} for how many there are, {conf} for the file
that names the memcached, and {run} for a name that this run alone has. A program finds the same in its system properties
leasehold.cluster.host, .hosts, .conf and .run; the examples take them for their defaults, so that `run.sh WordCount` is
all there is to say.

test-cluster/logs/RUN holds the log of each client and node, and `result`, a line for each client with its exit code.

  --seconds N  how long it may take, to 86400 (600)
  --name NAME  of the cluster (leasehold)
USAGE
}

seconds=600
exit_out_of_time=124
java_options=(-Xmx512m -XX:+UseSerialGC)

# find_class CLASS: sets `class_name`, `class_module` and `class_kind`, main or test.
find_class() {
  local path=${1//.//}.java found
  [[ "$1" =~ ^[A-Za-z_][A-Za-z0-9_.]*$ ]] || refuse "'$1' is no name of a class"
  found=$(cd "$root" && find {.,./verification}/*/src/{main,test}/java -path "*/$path" 2>/dev/null | sort)
  [[ -n "$found" ]] || refuse "there is no class '$1'; examples are: $(example_names | paste -sd ' ' -)"
  (($(wc -l <<<"$found") == 1)) || refuse "which one? $(paste -sd ' ' - <<<"$found"); name it with its package"
  found=${found#./}
  class_module=${found%%/src/*}
  class_kind=$(cut -d/ -f1 <<<"${found#*/src/}")
  class_name=${found#*/java/}
  class_name=${class_name%.java}
  class_name=${class_name//\//.}
  class_has_main=
  if grep -qE '^ *(public )?static void main\(String' "$root/$found"; then class_has_main=1; fi
  [[ "$class_kind" = test || -n "$class_has_main" ]] || refuse "$class_name has no main method to run"
}

example_names() {
  grep -rlE '^ *public static void main\(' "$root/examples/src/main/java" | sed 's|.*/||; s|\.java$||' | sort
}

# build_class: sets `class_path`.
build_class() {
  if [[ "$class_kind" = main ]]; then
    choose_module "$class_module"
    build_if_stale "$JAVA25_HOME"
    class_path=$(program_class_path)
  else
    say "compiling the tests of $class_module"
    (cd "$root" && mvn -q -B -ntp -Prdma test-compile -pl "$class_module" -am) || fail "the tests do not compile, see above"
    class_path=$root/$class_module/target/test-classes:$root/$class_module/target/classes:$(<"$root/$class_module/target/rdma-classpath")
  fi
  choose_module tools
  build_if_stale "$JAVA25_HOME"
  class_path=$root/tools/target/classes:$class_path
}

# run_on HOST NUMBER HOSTS: one client, to its end; writes its exit code.
run_on() {
  local host=$1 code=0 program=("$class_name") on_classes
  if [[ -z "$class_has_main" ]]; then
    program=(org.junit.platform.console.ConsoleLauncher execute --select-class "$class_name" --details tree --disable-banner
      --disable-ansi-colors --fail-if-no-tests)
  fi
  put_conf "$host" && on_classes=$(give_programs "$host" "$class_path") &&
    on_host "$host" run "$run" java "${java_options[@]}" "-Dleasehold.examples.text=$(host_text "$host")" -cp "$on_classes" \
      io.leasehold.tools.StartTogetherMain "$(host_dir "$host")/memcached.conf" "$2" "$3" "$run" "${program[@]}" \
      ${arguments[@]+"${arguments[@]}"} || code=$?
  printf '%s\n' "$code" >"$directory/$host.code"
}

# end_run: kills what is left of it on the clients.
end_run() {
  local host
  for host in "${clients[@]}"; do
    if is_up "$host"; then on_host "$host" end "$run" || true; fi
  done
}

# show HOST: its log, as it grows, with its name before each line.
show() {
  local line
  while IFS= read -r line || [[ -n "$line" ]]; do printf '%s: %s\n' "$1" "$line"; done
}

# gather: the logs of those that served, and the result; prints the exit code of the first that failed.
gather() {
  local host code first=0
  for host in $(hosts_of memcached) $(hosts_of node); do host_log "$host" "${host%%[0-9]*}.log" >"$directory/$host.log"; done
  for host in "${clients[@]}"; do
    code=$(<"$directory/$host.code")
    if [[ -e "$directory/$host.late" ]]; then code=$exit_out_of_time; fi
    printf '%s %s\n' "$host" "$code" >>"$directory/result"
    if ((first == 0)); then first=$code; fi
  done
  rm -f "$directory"/*.code "$directory"/*.late
  printf '%s\n' "$first"
}

parse() {
  local cluster=$default_name
  while (($# > 0)); do
    case $1 in
      --name)
        want_value "$1" $#
        cluster=$2
        shift
        ;;
      --seconds)
        want_value "$1" $#
        seconds=$2
        shift
        ;;
      -h | --help)
        usage
        exit 0
        ;;
      -*) refuse "unknown word '$1'" ;;
      *) break ;;
    esac
    shift
  done
  if ! is_count "$seconds" || ((seconds > 86400)); then refuse "--seconds wants a number from 1 to 86400, not '$seconds'"; fi
  choose_cluster "$cluster"
  (($# > 0)) || refuse "name a class"
  find_class "$1"
  arguments=("${@:2}")
}

# await_clients PID...: until all have ended, or time is up; those that have not are killed.
await_clients() {
  local end=$((SECONDS + seconds)) pid host
  for pid in "$@"; do
    while kill -0 "$pid" 2>/dev/null && ((SECONDS < end)); do sleep "$poll_seconds"; done
  done
  for host in "${clients[@]}"; do
    if [[ ! -e "$directory/$host.code" ]]; then
      touch "$directory/$host.late"
      say "$host is out of time after $seconds s; killing it" >&2
    fi
  done
  # Also what a program has left running.
  end_run
  wait "$@" || true
}

main() {
  local host number=0 pids=() code started=$SECONDS
  parse "$@"
  require_cluster
  JAVA25_HOME=$(find_jdk25)
  export JAVA25_HOME
  read -r -d '' -a clients < <(hosts_of client) || true
  for host in "${clients[@]}"; do
    is_up "$host" || fail "$host is down: $cluster_dir/start.sh $host starts it again"
  done
  build_class
  read -r -a more_options <<<"${LEASEHOLD_JAVA_OPTS:-}"
  java_options+=(${more_options[@]+"${more_options[@]}"})
  run=$(date +%Y%m%d-%H%M%S)-${class_name##*.}-$$
  directory=$logs/$run
  mkdir -p "$directory"
  trap 'end_run; exit 143' TERM INT HUP
  for host in "${clients[@]}"; do
    number=$((number + 1))
    (run_on "$host" "$number" "${#clients[@]}" 2>&1 | tee "$directory/$host.log" | show "$host") &
    pids+=($!)
  done
  await_clients "${pids[@]}"
  code=$(gather)
  while read -r host number; do say "$host: exit code $number"; done <"$directory/result"
  say "$((SECONDS - started)) s; logs in $directory"
  return "$code"
}

main "$@"
