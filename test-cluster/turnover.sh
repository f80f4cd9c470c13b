#!/usr/bin/env bash
# Grows a cluster under load, and then replaces all the nodes that it began with.
set -euo pipefail

# shellcheck source=test-cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  cat <<'USAGE'
Usage: turnover.sh [--durable] [--name NAME]

Starts nodes 0 to 2 in network namespaces, which needs root, and a client that knows only their addresses. While the client
works, the cluster gains nodes 3 and 4, and then replaces 0, 1 and 2 by 5, 6 and 7. The trial fails if an operation fails, if
anything acknowledged is lost, or if a node ends more than a quarter from the mean load. Logs stay in test-cluster/logs/NAME.

  --durable    durable members and replicated structures, instead of unreplicated maps
  --name NAME  of the cluster (turnover-PID)
USAGE
}

durable=''
answer_seconds=180
# The numbers of the cluster's nodes, the newest first.
members=(2 1 0)

parse() {
  local cluster=turnover-$$
  while (($# > 0)); do
    case $1 in
      --durable) durable=$1 ;;
      --name)
        want_value "$1" $#
        cluster=$2
        shift
        ;;
      -h | --help)
        usage
        exit 0
        ;;
      *) refuse "unknown word '$1'" ;;
    esac
    shift
  done
  choose_cluster "$cluster"
}

is_durable() { [[ -n $durable ]]; }

script() { "$cluster_dir/$1.sh" --name "$name" "${@:2}"; }

# addresses NUMBER...
addresses() {
  local number
  for number in "$@"; do printf '%s:%s\n' "$(host_field "node$number" 2)" "$(node_port "node$number")"; done | paste -sd ,
}

# operate WORD...: runs a command of the operator.
operate() {
  say "leasehold $*"
  on_host client2 do_here "$root/bin/leasehold" "$@" --node "$(addresses "${members[@]}")" </dev/null
}

start_load() {
  mkfifo "$state/requests" "$state/answers"
  on_host client1 do_here java -Xmx512m "${java_options[@]}" -cp "$(program_class_path)" io.leasehold.trials.rehearsal.Turnover \
    "$(addresses 0 1 2)" ${durable:+"$durable"} <"$state/requests" >"$state/answers" 2>"$logs/$name/client1.log" &
  # Open for reading too, so that a request to a client that has ended raises no SIGPIPE.
  exec 7<>"$state/requests" 8<"$state/answers"
}

# ask WORD...: the client; see Turnover.java.
ask() {
  local answer
  printf '%s\n' "$*" >&7
  if ! read -r -t "$answer_seconds" -u 8 answer; then
    tail -n 80 "$logs/$name/client1.log" >&2
    fail "FAILED: the client has not confirmed '$1' on the nodes ${members[*]}"
  fi
  say "after $SECONDS s, on the nodes ${members[*]}: $answer"
}

# add NUMBER...
add() {
  local number
  for number in "$@"; do
    if is_durable; then operate members add "$number" "$(addresses "$number")"; fi
    script start "node$number"
    members=("$number" "${members[@]}")
  done
}

rebalance() {
  operate rebalance
  ask progress
}

has_stopped() { [[ -z "$(on_host "$1" programs)" ]]; }

remove_oldest() {
  local last=$((${#members[@]} - 1))
  local number=${members[last]}
  operate drain "$number"
  if is_durable; then until_true "node$number stops by itself" has_stopped "node$number"; fi
  script kill "node$number"
  members=("${members[@]:0:last}")
  ask progress
}

take_down() {
  local host
  for host in $(hosts_of node); do host_log "$host" node.log >"$logs/$name/$host.log"; done
  script down
  say "logs in $logs/$name"
}

main() {
  local number
  parse "$@"
  require_root
  JAVA25_HOME=$(find_jdk25)
  # Up to eight JVMs share the machine, and none lives long enough to gain from the optimising compiler.
  export JAVA25_HOME LEASEHOLD_JAVA_OPTS="-XX:-UsePerfData -XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${LEASEHOLD_JAVA_OPTS:-}"
  read -r -a java_options <<<"$LEASEHOLD_JAVA_OPTS"
  choose_module verification/trials
  build_if_stale "$JAVA25_HOME"
  mkdir -p "$logs/$name"
  script up --nodes 3 --spares 5 --clients 2 --port 7471 ${durable:+"$durable"}
  require_cluster
  trap take_down EXIT
  trap 'exit 143' TERM INT HUP
  start_load
  ask progress
  add 3 4
  rebalance
  for number in 5 6 7; do
    add "$number"
    remove_oldest
  done
  rebalance
  ask verify "$(addresses "${members[@]}")"
}

main "$@"
