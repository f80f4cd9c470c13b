#!/usr/bin/env bash
# Follows the README as a new user would, outside the checkout: it installs the last commit from a git URL, runs the archive, and builds a
# new Maven project from the README's own dependency and program.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
# shellcheck source=bin/lib/jdk.sh
source "$root/bin/lib/jdk.sh"
jdk=$(find_jdk25)
prepare_maven "$jdk"

work=$(mktemp -d)
node=
trap 'if [[ -n "$node" ]]; then kill "$node"; fi; rm -rf "$work"' EXIT
cd "$work"
export LEASEHOLD_CACHE_DIR=$work/cache

step() { printf 'adoption: %s\n' "$*"; }
fail() { step "FAILED: $*" >&2 && exit 1; }

# expect PATTERN COMMAND...: the command succeeds, and its output matches.
expect() {
  local output
  output=$("${@:2}" 2>&1) || fail "${*:2}: $output"
  grep -qE "$1" <<<"$output" || fail "${*:2} did not print '$1': $output"
  ! grep -q '^WARNING' <<<"$output" || fail "${*:2} warned: $output"
}

# readme_block TEXT: the fenced block of the README that has the text.
readme_block() {
  awk -v text="$1" '/^```/ { if (inside && index(block, text)) printf "%s", block; inside = !inside; block = ""; next }
    { block = block $0 "\n" }' leasehold/README.md
}

step "a local Maven repository that has the user's downloads, but no Leasehold"
mkdir -p repository/io
for group in "$HOME"/.m2/repository/* "$HOME"/.m2/repository/io/*; do
  name=${group#"$HOME"/.m2/repository/}
  if [[ -d "$group" && "$name" != io && "$name" != io/leasehold ]]; then ln -s "$group" "repository/$name"; fi
done
export MAVEN_OPTS="$MAVEN_OPTS -Dmaven.repo.local=$work/repository"

step "installing from a git URL"
git -c advice.detachedHead=false clone -q "file://$root" leasehold
leasehold/bin/package --install
for kind in sources javadoc; do
  compgen -G "repository/io/leasehold/leasehold-structures/*/*-$kind.jar" >/dev/null || fail "no $kind jar was installed"
done
readme_block '<dependency>' >dependencies.xml
readme_block 'class Shop' >Shop.java
readme_block 'module shop' >module-info.java
tar xzf leasehold/target/leasehold-*.tar.gz
rm -rf leasehold
home=$(echo "$work"/leasehold-*)
ln -s "$home/bin/leasehold" leasehold

step "the archive runs the demo and a node"
expect '^leasehold [0-9]' ./leasehold --version
expect 'Every count equals' ./leasehold demo
coproc NODE { exec ./leasehold node --settings "$home/conf/node.conf" --memory 256m --port 0 --http 0 --data "$work/data"; }
node=$NODE_PID
read -r -t 120 -u "${NODE[0]}" line
[[ "$line" =~ soft:(127.0.0.1:[0-9]+) ]] || fail "the node said: $line"
address=${BASH_REMATCH[1]}
./leasehold put --node "$address" greetings hello wörld
expect '^wörld$' ./leasehold get --node "$address" greetings hello

step "a new project shares a map of records, a cache and a replicated lock with a second process"
mkdir -p shop/src/main/java/shop
mv Shop.java shop/src/main/java/shop
mv module-info.java shop/src/main/java
cat >shop/pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
  <properties>
    <maven.compiler.release>25</maven.compiler.release><project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  $(<dependencies.xml)
  <build><plugins>
    <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
    <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
    <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
  </plugins></build>
</project>
POM
(cd shop && mvn -B -q compile dependency:build-classpath -Dmdep.outputFile=libraries)
path=shop/target/classes:$(<shop/libraries)
! grep -oE 'ratis|picocli|disni|jackson|micrometer' shop/libraries || fail "a client pulls in more than it needs"
expect 'ann=Order\[item=tea' "$jdk/bin/java" --enable-native-access=ALL-UNNAMED -cp "$path" shop.Shop "$address" ann
expect 'ann=Order\[item=tea' "$jdk/bin/java" --enable-native-access=io.leasehold.rdma -p "$path" -m shop/shop.Shop "$address" bob
expect '^size: 2$' ./leasehold info --node "$address" orders
expect '^250$' ./leasehold get --node "$address" prices tea

step "the launcher makes its AOT caches, and a command runs from one"
deadline=$((SECONDS + 600))
for kind in commands node; do
  until compgen -G "$work/cache/$kind-*.aot" >/dev/null; do
    ((SECONDS < deadline)) || fail "no AOT cache for $kind: $(cat "$work/cache/$kind"-*.work/log)"
    sleep 1
  done
done
expect '^wörld$' ./leasehold get --node "$address" greetings hello

step "SIGTERM stops the node"
kill -TERM "$node"
code=0
wait "$node" || code=$?
node=
((code == 143)) || fail "the node ended with $code"
step passed
