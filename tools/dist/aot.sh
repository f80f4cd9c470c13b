# shellcheck shell=bash
# The AOT caches of an unpacked archive, from which a JVM starts with its classes loaded. Sourced by the launcher, which has `home`, `jdk`,
# `class_path`, and the array `java` with the command and our own options.
# shellcheck disable=SC2154

# Cached machine code may not suit the processor of another host that shares the cache.
portable=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)

# sums_of FILE: those of a cache and of the jars, without their names, since both may move. The JVM maps a damaged cache unchecked, and
# would crash at each start. Before 25.0.4 it also runs a cache's classes in place of those of a jar that has changed (JDK-8377932).
sums_of() { cksum "$1" "$home"/lib/*.jar | cut -d ' ' -f 1,2 | LC_ALL=C sort; }

# is_intact FILE
is_intact() { [[ -r "$1" && -r "$1.sum" && "$(sums_of "$1")" = "$(<"$1.sum")" ]]; }

# install_aot_caches: makes the caches beside the jars, for all users, as the build of an image does.
install_aot_caches() {
  local kind
  java+=("${portable[@]}")
  for kind in node commands; do
    rm -rf "$home/lib/$kind.aot"{,.sum,.work}
    (make_aot_cache "$kind" "$home/lib/$kind.aot") </dev/null || true
    is_intact "$home/lib/$kind.aot" || { cat "$home/lib/$kind.aot.work/log" >&2 && return 1; }
    chmod a+r "$home/lib/$kind.aot"{,.sum}
  done
}

# use_aot_cache node|commands: adds the cache to `java`. Without an intact one, it has one made in the background for the next time.
use_aot_cache() {
  local folder=${LEASEHOLD_CACHE_DIR-${CACHE_DIRECTORY:-${XDG_CACHE_HOME:-${HOME:-/dev/null}/.cache}/leasehold}} key cache
  # The JVM refuses to start with both kinds of archive.
  [[ ! "${LEASEHOLD_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-}" =~ AOT|Xshare|Archive|ClassList ]] || return 0
  [[ -n "$folder" ]] || return 0
  if is_intact "$home/lib/$1.aot"; then
    java+=("${portable[@]}" "-XX:AOTCache=$home/lib/$1.aot" '-Xlog:aot*=off,cds*=off')
    return 0
  fi
  # A cache is code, so it must not come from another user.
  { [[ -d "$folder" ]] || (umask 077 && mkdir -p "$folder" 2>/dev/null); } && [[ -O "$folder" ]] || return 0
  # shellcheck disable=SC2012 # Any change of a jar or of the JDK makes another name.
  key=$(LC_ALL=C TZ=UTC ls -Llni "$home"/lib/*.jar "$jdk/lib/modules" | cksum)
  cache=$folder/$1-${key%% *}.aot
  java+=("${portable[@]}")
  if [[ -O "$cache" ]] && is_intact "$cache"; then
    # A JVM that cannot use the cache starts without it, and must not say so among the output.
    java+=("-XX:AOTCache=$cache" '-Xlog:aot*=off,cds*=off')
  else
    make_aot_cache "$1" "$cache" </dev/null >/dev/null 2>&1 &
  fi
}

# make_aot_cache KIND FILE: the folder of an attempt keeps others away, and after a failure does so for a day, with the log.
make_aot_cache() {
  local work=$2.work descriptor
  # The training outlives the command, and must not keep its locks, pipes and sockets open.
  for descriptor in /dev/fd/*; do
    descriptor=${descriptor##*/}
    if [[ "$descriptor" =~ ^[0-9]+$ ]] && ((descriptor > 2)); then eval "exec $descriptor>&-"; fi
  done
  find "${2%/*}" -maxdepth 1 \( -name "$1-*.aot.work" -mtime +0 -o \( -name "$1-*.aot" -o -name "$1-*.aot.sum" \) -atime +30 \) \
    -exec rm -rf {} +
  mkdir "$work" || return 0
  # Systemd would take the readiness of the training's node for that of the real one.
  unset NOTIFY_SOCKET "${!LEASEHOLD_NODE_@}"
  # A later JVM optimises at once what the training has optimised, so the training does that after a fifth of the usual calls.
  local training=(-Xmx384m -XX:Tier4InvocationThreshold=1000 -XX:Tier4MinInvocationThreshold=300 -XX:Tier4CompileThreshold=3000
    -XX:Tier4LoadFeedback=1000 -XX:FreqInlineSize=60 -XX:InlineSmallCode=500)
  {
    without_java_environment nice "${java[@]}" "${training[@]}" -XX:AOTMode=record "-XX:AOTConfiguration=$work/run" -cp "$class_path" \
      io.leasehold.tools.TrainingMain "$1" "$work/data" &&
      without_java_environment nice "${java[@]}" -XX:AOTMode=create "-XX:AOTConfiguration=$work/run" "-XX:AOTCache=$work/cache" \
        -cp "$class_path" &&
      sums_of "$work/cache" >"$work/sum" && sync "$work/cache" "$work/sum" && mv -f "$work/sum" "$2.sum" && mv -f "$work/cache" "$2"
  } >"$work/log" 2>&1 && rm -rf "$work"
}
