# shellcheck shell=bash
# Finds a JDK of version 25 or newer; sourced by the scripts in bin.

# jdk_suits DIR: whether DIR holds a JDK (not a mere JRE) of version 25 or newer.
jdk_suits() { [[ -x "$1/bin/javac" ]] && runtime_suits "$1"; }

# runtime_suits DIR: the same for any runtime, such as one from jlink.
runtime_suits() { [[ -x "$1/bin/java" && -r "$1/release" ]] && grep -qE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])[".+-]' "$1/release"; }

# runtime_is_25 DIR: whether a runtime that suits is no newer.
runtime_is_25() { grep -q '^JAVA_VERSION="25' "$1/release"; }

# jdk_on_path: the home of the javac on PATH, behind its links.
jdk_on_path() {
  local javac
  javac=$(command -v javac) && javac=$(readlink -f "$javac") && dirname "$(dirname "$javac")"
}

# jdk_of_macos VERSION: there the javac on PATH is a stub, which links into no JDK.
jdk_of_macos() { [[ -x /usr/libexec/java_home ]] && /usr/libexec/java_home -v "$1" 2>/dev/null; }

# find_jdk25: prints the home of a JDK of 25 or newer; otherwise says on stderr how to get one, and fails. Of those that are merely
# installed it prefers 25, the one that is tested.
find_jdk25() {
  local candidate sdkman=${SDKMAN_DIR:-${HOME:-}/.sdkman}/candidates/java
  for candidate in "${JAVA_HOME:-}" "${JAVA25_HOME:-}" /usr/lib/jvm/*25* "$(jdk_of_macos 25)" "$(jdk_on_path)" "$sdkman"/25* \
      /usr/lib/jvm/* "$(jdk_of_macos 25+)" "$sdkman"/*; do
    if [[ -n "$candidate" ]] && jdk_suits "$candidate"; then
      printf '%s\n' "$candidate"
      return 0
    fi
  done
  cat >&2 <<'MESSAGE'
Leasehold needs a JDK 25 or newer, and none was found in JAVA_HOME, JAVA25_HOME, /usr/lib/jvm, macOS's java_home, PATH or SDKMAN.
Install one, for example Eclipse Temurin 25 (https://adoptium.net) or `sdk install java 25-tem`,
or set JAVA_HOME to the directory of one that you have.
MESSAGE
  return 1
}

# maven_suits: whether the mvn on PATH is of version 3.10 or newer.
maven_suits() { [[ "$(mvn -B --version 2>/dev/null </dev/null)" =~ Apache\ Maven\ (3\.[1-9][0-9]|[4-9]) ]]; }

# prepare_maven JDK: has mvn run on that JDK. Unless the one on PATH suits, mvn is the wrapper in `root`.
prepare_maven() {
  export JAVA25_HOME=$1 JAVA_HOME=$1
  # Maven's own libraries use Unsafe, and JDK 25 would warn of that in each run.
  export MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}"
  # shellcheck disable=SC2154,SC2317,SC2329
  maven_suits || mvn() { "$root/mvnw" "$@"; }
}

# use_utf8_unless_told: without a locale, as under cron, Java would garble each argument that is not ASCII.
use_utf8_unless_told() {
  # There Java always takes them as UTF-8, and the locale below may be missing.
  [[ "$OSTYPE" != darwin* ]] || return 0
  if [[ -z "${LC_ALL:-}${LC_CTYPE:-}" && "${LANG:-C}" =~ ^(C|POSIX)$ ]]; then export LC_CTYPE=C.UTF-8; fi
}

# without_java_environment COMMAND...: runs a JVM of our own, which must not take the ports and agents that are meant for the program.
without_java_environment() { env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS "$@"; }

# node_memory_options JAVA... -- ARGUMENT...: prints the options for the Java heap of a node with these arguments.
node_memory_options() {
  local command=() given=" ${LEASEHOLD_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} ${_JAVA_OPTIONS:-}"
  while [[ "$1" != -- ]]; do command+=("$1") && shift; done
  # A user's object type may ask for any amount. That suspends the object, and must not end all replicas at each replay.
  if [[ -z "${LEASEHOLD_CLASS_PATH:-}" && ! "$given" =~ OnOutOfMemoryError ]]; then printf '%s ' -XX:+ExitOnOutOfMemoryError; fi
  # A file of options may size the heap too.
  if [[ ! "$given" =~ -Xm[xsn]|HeapSize|MaxRAM|\ @|VMOptionsFile ]]; then
    without_java_environment "${command[@]}" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData \
      io.leasehold.lease.NodeMain\$Heap "${@:2}" </dev/null 2>/dev/null | grep -x -e '-Xmx[0-9]*' || true
  fi
}

# For a JVM that is newer than 25. It may have dropped one of our diagnostic flags, and would then not start. And it warns when a durable
# node sets final fields of Ratis (JEP 500).
# shellcheck disable=SC2034
newer_java_options=(-XX:+IgnoreUnrecognizedVMOptions --enable-final-field-mutation=ALL-UNNAMED)

# The JVM options of a node. With less inlining the optimising compiler needs far less time, which it takes from a new node's clients.
# shellcheck disable=SC2034
node_java_options="-XX:FreqInlineSize=60 -XX:InlineSmallCode=500"
