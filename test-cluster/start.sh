#!/usr/bin/env bash
# Starts a host again that kill.sh has killed.
set -euo pipefail

# shellcheck source=test-cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  cat <<'USAGE'
Usage: start.sh [--name NAME] HOST

Starts a host again that kill.sh has killed: a node with empty memory and the same number and address, memcached without
what was in it, a client with nothing. A durable node still has its data directory. This also starts a spare of up.sh; in a
durable cluster, admit it by `leasehold members add` first.

  --name NAME  of the cluster (leasehold)
USAGE
}

main() {
  local host
  parse_words usage "$@"
  ((${#words[@]} == 1)) || refuse "name one host"
  require_cluster
  host=${words[0]}
  require_host "$host"
  [[ -e "$state/hosts/$host/killed" ]] || refuse "$host is alive; kill.sh kills it"
  JAVA25_HOME=$(find_jdk25)
  export JAVA25_HOME
  choose_module tools
  build_if_stale "$JAVA25_HOME"
  if [[ "$kind" = netns ]]; then make_space "$host"; fi
  start_role "$host"
  rm "$state/hosts/$host/killed"
  say "$host runs again"
}

main "$@"
