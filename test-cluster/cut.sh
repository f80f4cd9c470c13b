#!/usr/bin/env bash
# Cuts a host off from the others, or restores it.
set -euo pipefail

# shellcheck source=test-cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  cat <<'USAGE'
Usage: cut.sh [--name NAME] [--restore] HOST

Drops all that a host sends to the others and they to it, from now on: to them it is silent, and they to it. Its programs
run on.

  Namespaces  the host is unplugged from the bridge.
  Loopback    traffic cannot be told apart there; the host's programs are stopped instead (SIGSTOP). They are silent, too,
              but the kernel still takes what is sent to them.
  ssh         nftables drop what comes from the other hosts' addresses and goes there, except ssh. That needs root there,
              or sudo without a password.

  --restore    lets it talk again
  --name NAME  of the cluster (leasehold)
USAGE
}

# others HOST: the addresses of the other hosts; of machines that are several hosts, one.
others() {
  awk -v own="$(host_field "$1" 2)" '$2 != own && !seen[$2]++ { print $2 }' "$state/host-list"
}

cut_off() {
  local addresses
  case $kind in
    netns) ip -n "$name-switch" link set "$1" nomaster ;;
    loopback) on_host "$1" signal STOP ;;
    ssh)
      read -r -d '' -a addresses < <(others "$1") || true
      on_host "$1" cut ${addresses[@]+"${addresses[@]}"}
      ;;
  esac
}

restore() {
  case $kind in
    netns) ip -n "$name-switch" link set "$1" master bridge ;;
    loopback) on_host "$1" signal CONT ;;
    ssh) on_host "$1" heal ;;
  esac
}

main() {
  local host back=''
  parse_words usage "$@"
  if [[ "${words[0]:-}" = --restore ]]; then
    back=1
    words=("${words[@]:1}")
  fi
  ((${#words[@]} == 1)) || refuse "name one host"
  host=${words[0]}
  require_cluster
  require_host "$host"
  if [[ -n "$back" ]]; then
    restore "$host"
    rm -f "$state/hosts/$host/cut"
    say "$host talks again"
  else
    touch "$state/hosts/$host/cut"
    cut_off "$host"
    say "$host is cut off; cut.sh --restore $host lets it talk again"
  fi
}

main "$@"
