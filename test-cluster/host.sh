#!/usr/bin/env bash
# What is to be done on a host of a cluster, where this file has been copied to; the other scripts call it. Programs that it
# starts carry a mark in their environment, which their children inherit: so all of them are found, and nothing else.
# That takes Linux. Elsewhere each program leads a process group, and those in it are found while the program lives.
set -euo pipefail

dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd -P)
mark=LEASEHOLD_HOST_DIR=$dir
end_seconds=10
# Leaves the way open for the ssh that is to heal it.
cut_table=leasehold_cut

fail() {
  printf '%s: %s\n' "$(basename "$dir")" "$*" >&2
  exit "${2:-1}"
}

# init HOST HOSTS_FILE: the first process of a host in namespaces of its own. Whoever is orphaned there becomes its child.
init() {
  local pid
  # Of the outer /proc, so that those outside can use it.
  read -r pid _ </proc/self/stat
  mount -t proc proc /proc
  mount -t tmpfs -o mode=1777 tmpfs /dev/shm
  mount --bind "$2" /etc/hosts
  hostname "$1"
  printf '%s\n' "$pid" >"$dir/init.pid.new"
  mv "$dir/init.pid.new" "$dir/init.pid"
  # Not one of the programs.
  env -u LEASEHOLD_HOST_DIR sleep infinity &
  wait
}

is_linux() { [[ "$OSTYPE" = linux* ]]; }

# start_time PID: with its number, this names a process for good.
start_time() { LC_ALL=C TZ=UTC ps -o lstart= -p "$1"; }

# lead_group RUN WORD...: in the background, as `$!`.
lead_group() {
  set -m
  env "$mark" "${@:2}" </dev/null &
  set +m
  # It may have ended already.
  start_time $! >"$dir/group.$1.$!" || true
}

# group_members [RUN]
group_members() {
  local note
  for note in "$dir/group.${1:+$1.}"*; do
    if [[ -s "$note" && "$(start_time "${note##*.}")" = "$(<"$note")" ]]; then
      ps -A -o pid= -o pgid= -o stat= | awk -v group="${note##*.}" '$2 == group && $3 !~ /^Z/ { print $1 }'
    fi
  done
}

# programs [RUN]: the processes that were started here, all or those of one run; not the first of a namespace.
programs() {
  local pid pattern=$mark
  if ! is_linux; then
    group_members "$@"
    return
  fi
  if (($# > 0)); then pattern=LEASEHOLD_RUN=$1; fi
  { grep -lszxF -- "$pattern" /proc/[0-9]*/environ || true; } | while IFS=/ read -r _ _ pid _; do
    if ((pid != 1)) && grep -qszxF -- "$mark" "/proc/$pid/environ"; then printf '%s\n' "$pid"; fi
  done
}

# end [RUN]: kills them.
end() {
  local found limit=$((SECONDS + end_seconds))
  while found=$(programs "$@") && [[ -n "$found" ]]; do
    ((SECONDS < limit)) || fail "these processes do not end: $(paste -sd ' ' - <<<"$found")"
    # One may have ended by itself meanwhile.
    xargs kill -KILL <<<"$found" 2>/dev/null || true
    sleep 0.05
  done
}

# resolve WORD...: sets `words`, with the java or memcached of this host.
resolve() {
  words=("$@")
  case $1 in
    java)
      # shellcheck source=bin/lib/jdk.sh
      source "$dir/jdk.sh"
      # Hosts in namespaces of their own share /tmp, and may have processes of the same number: no performance files there.
      words=("$(find_jdk25)/bin/java" -XX:-UsePerfData --enable-native-access=ALL-UNNAMED "${@:2}")
      ;;
    memcached)
      words[0]=$(PATH=$PATH:/usr/sbin:/usr/local/sbin command -v memcached) ||
        fail "there is no memcached: install the package 'memcached' on this host"
      words+=(-u "$(id -un)")
      ;;
  esac
}

# start NAME WORD...: in the background; what it says goes to NAME.log.
start() {
  local words
  resolve "${@:2}"
  cd "$dir"
  if is_linux; then
    env "$mark" setsid "${words[@]}" >"$dir/$1.log" 2>&1 </dev/null &
  else
    lead_group "$1" "${words[@]}" >"$dir/$1.log" 2>&1
  fi
}

# run RUN WORD...: to its end; it says what it says to whoever called.
run() {
  local words
  resolve "${@:2}"
  cd "$dir"
  if is_linux; then exec env "$mark" "LEASEHOLD_RUN=$1" setsid --wait "${words[@]}" </dev/null; fi
  lead_group "$1" "${words[@]}"
  wait $!
}

# do_here WORD...: any command.
do_here() {
  local words
  resolve "$@"
  exec env "$mark" "${words[@]}"
}

# connects ADDRESS PORT: whether somebody listens there.
# shellcheck disable=SC2016
connects() {
  local limit=(env)
  if is_linux; then limit=(timeout 2); fi
  "${limit[@]}" bash -c 'exec 3<>"/dev/tcp/$1/$2"' connects "$1" "$2"
}

# with_rights COMMAND...: as root, by sudo if need be.
with_rights() {
  if ((EUID == 0)); then
    "$@"
  elif sudo -n true 2>/dev/null; then
    sudo -n "$@"
  else
    fail "this needs root on the host: let ssh log in as root, or allow sudo without a password"
  fi
}

# signal NAME: to all programs.
signal() {
  local found
  found=$(programs)
  if [[ -n "$found" ]]; then xargs kill "-$1" <<<"$found"; fi
}

# cut ADDRESS...: drops all traffic with these addresses, but for ssh.
cut() {
  local port=22 list
  PATH=$PATH:/usr/sbin:/sbin
  command -v nft >/dev/null || fail "there is no nft to drop packets with: install the package 'nftables' on this host" 3
  # Client's address and port, server's address and port.
  if [[ -n "${SSH_CONNECTION:-}" ]]; then port=${SSH_CONNECTION##* }; fi
  list=$(IFS=,; printf '%s' "$*")
  with_rights nft -f - <<RULES || fail "nft refuses the rules; does this kernel have nf_tables with inet tables?" 3
table inet $cut_table
delete table inet $cut_table
table inet $cut_table {
  chain incoming {
    type filter hook input priority -300
    tcp dport $port accept
    ip saddr { $list } drop
  }
  chain outgoing {
    type filter hook output priority -300
    tcp sport $port accept
    ip daddr { $list } drop
  }
}
RULES
}

# heal: lets it pass again.
heal() {
  PATH=$PATH:/usr/sbin:/sbin
  # In a shell of its own: without rights nothing was cut, and this is not where to fail.
  if command -v nft >/dev/null && (with_rights nft list table inet "$cut_table") >/dev/null 2>&1; then
    with_rights nft delete table inet "$cut_table"
  fi
}

# device_to ADDRESS: the network device towards it.
device_to() { ip -o route get "$1" | sed -n 's/.* dev \([^ ]*\).*/\1/p'; }

# slow PEER DELAY LOSS: what leaves by the device towards that address.
slow() {
  local device
  PATH=$PATH:/usr/sbin:/sbin
  device=$(device_to "$1")
  [[ -n "$device" && "$device" != lo ]] || fail "there is no network device towards $1" 3
  with_rights tc qdisc replace dev "$device" root netem delay "$2" loss "$3" ||
    fail "tc refuses that; where it does not know netem, the kernel has none (CONFIG_NET_SCH_NETEM, module sch_netem)" 3
}

# quicken PEER: takes that back.
quicken() {
  local device
  PATH=$PATH:/usr/sbin:/sbin
  device=$(device_to "$1")
  if tc qdisc show dev "$device" root | grep netem >/dev/null; then with_rights tc qdisc delete dev "$device" root; fi
}

case ${1:-} in
  init | programs | end | start | run | do_here | connects | signal | cut | heal | slow | quicken) "$@" ;;
  *) fail "'${1:-}' is nothing that a host does; up.sh and the other scripts call this one" 2 ;;
esac
