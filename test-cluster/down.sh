#!/usr/bin/env bash
# Takes a cluster away, whole or half made: its processes, namespaces and files.
set -euo pipefail

# shellcheck source=test-cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  cat <<'USAGE'
Usage: down.sh [--name NAME] [--logs]

Ends every process of the cluster and removes its namespaces and files, on other machines too. A cluster that is not there
is no failure.

  --logs       removes test-cluster/logs as well: what run.sh gathered, of all clusters
  --name NAME  of the cluster (leasehold)
USAGE
}

failed=0

# remove_remote HOST: on another machine.
remove_remote() {
  local remote word
  remote=$(cat "$state/hosts/$1/remote" 2>/dev/null) || return 0
  if [[ -e "$state/hosts/$1/slow" ]] && ! on_host "$1" quicken "$(peer_of "$1")"; then
    say "$1 is still slow: there, remove netem with 'tc qdisc delete dev DEVICE root'" >&2
    failed=1
  fi
  word=$(quoted "$remote")
  if ! by_ssh "$1" "set -e; if [ -x $word/host.sh ]; then $word/host.sh heal; $word/host.sh end; fi
      rm -rf $word; rmdir -p \"\$(dirname $word)\" 2>/dev/null || true"; then
    say "$1 is not cleared: ssh to '$(host_field "$1" 3)' failed; there, end what carries LEASEHOLD_HOST_DIR=$remote in its" \
      "environment, and remove $remote" >&2
    failed=1
  fi
}

# end_local: every process of this cluster on this machine, in whatever namespace; they carry its directory in their environment.
end_local() {
  local found agent end=$((SECONDS + patience_seconds))
  if [[ "$OSTYPE" != linux* ]]; then
    for agent in "$state"/hosts/*/host.sh; do
      if [[ -x "$agent" ]] && ! "$agent" end; then failed=1; fi
    done
    return
  fi
  while found=$({ grep -lszE -- "^LEASEHOLD_HOST_DIR=$state/hosts/" /proc/[0-9]*/environ || true; } | cut -d/ -f3) && [[ -n "$found" ]]; do
    if ((SECONDS > end)); then
      say "these processes do not end: $(paste -sd ' ' - <<<"$found")" >&2
      failed=1
      return
    fi
    xargs kill -KILL <<<"$found" 2>/dev/null || true
    sleep "$poll_seconds"
  done
}

remove_networks() {
  local mark host
  for mark in "$state"/hosts/*/has-network; do
    [[ -e "$mark" ]] || continue
    host=$(basename "$(dirname "$mark")")
    remove_network "$name-$host"
  done
  if [[ -e "$state/has-switch" ]]; then remove_network "$name-switch"; fi
}

remove_network() {
  if [[ -e "/run/netns/$1" ]] && ! ip netns delete "$1"; then failed=1; fi
}

main() {
  local cluster=$default_name with_logs='' host
  while (($# > 0)); do
    case $1 in
      --name)
        want_value "$1" $#
        cluster=$2
        shift
        ;;
      --logs) with_logs=1 ;;
      -h | --help)
        usage
        return 0
        ;;
      *) refuse "unknown word '$1'" ;;
    esac
    shift
  done
  choose_cluster "$cluster"
  if [[ -n "$with_logs" ]]; then rm -rf "$logs"; fi
  if [[ ! -d "$state" ]]; then
    say "there is no cluster '$name'"
    return 0
  fi
  kind=$(cat "$state/kind" 2>/dev/null || echo loopback)
  if [[ "$kind" = netns ]]; then require_root; fi
  if [[ "$kind" = ssh ]]; then
    for host in $(host_names); do remove_remote "$host"; done
  fi
  end_local
  remove_networks
  ((failed == 0)) || fail "something of the cluster '$name' is left, see above; run this again"
  rm -rf "$state"
  # Another cluster may be there.
  rmdir "$cluster_dir/state" 2>/dev/null || true
  say "nothing is left of the cluster '$name'"
}

main "$@"
