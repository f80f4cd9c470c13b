#!/usr/bin/env bash
# Tries the library, a durable node and `dump` through `java` alone, as on Windows. Maven has built the modules tools and examples.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

separator=:
if [[ "$OSTYPE" =~ ^(msys|cygwin) ]]; then separator=';'; fi
export CLASSPATH="tools/target/classes${separator}examples/target/classes${separator}"
CLASSPATH+="$(<tools/target/classpath)${separator}$(<examples/target/classpath)"
java=("$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow)
work=target/through-java
node=
port=0
trap 'if [[ -n "$node" ]]; then kill -KILL "$node"; fi' EXIT
rm -rf "$work"
mkdir -p "$work"

leasehold() { "${java[@]}" io.leasehold.tools.LeaseholdMain "$@"; }

# start_node DIRECTORY: at the port of the first one.
start_node() {
  local deadline=$((SECONDS + 120))
  : >"$work/node.log"
  "${java[@]}" io.leasehold.tools.LeaseholdMain node --memory 256m --port "$port" --data "$work/$1" >"$work/node.log" &
  node=$!
  until grep '^leasehold node 0 at' "$work/node.log"; do
    kill -0 "$node"
    ((SECONDS < deadline))
    sleep 0.2
  done
  port=$(sed -n 's/^leasehold node 0 at soft:127.0.0.1:\([0-9]*\).*/\1/p' "$work/node.log")
  export LEASEHOLD_NODES=127.0.0.1:$port
}

kill_node() {
  kill -KILL "$node"
  wait "$node" || true
  node=
}

# shop CUSTOMER: the README's program, which prints all orders.
shop() { "${java[@]}" --source 17 "$work/shop/Shop.java" "$LEASEHOLD_NODES" "$1"; }

mkdir "$work/shop"
sed -n '/^package shop;/,/^}/p' README.md >"$work/shop/Shop.java"

"${java[@]}" -Dleasehold.examples.text=examples/data/king-james-bible.txt io.leasehold.examples.WordCount

start_node data
shop ann
leasehold dump "$work/all.dump"
kill_node
start_node data
shop bob | grep 'ann=Order'
kill_node
leasehold dump "$work/all.dump" --force --data "$work/data"

start_node restored
leasehold restore "$work/all.dump"
shop eve | grep 'bob=Order'
