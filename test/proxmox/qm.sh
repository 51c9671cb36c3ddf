#!/bin/bash
# Stands in for qm and pct. It writes the files of pmxcfs, and calls the hookscript, in the order of qemu-server 9.2 and pve-container 6.1.
# A process that sleeps takes the place of QEMU, and a folder that of a container's cgroup. A live migration is
# `start VMID --migratedfrom NODE` on the target, and then `migrate` on the source. `backup` stands for vzdump.
set -euo pipefail
shopt -s nullglob

verb=$1 vmid=${2:-}
shift $(($# > 1 ? 2 : 1))
kind=qemu-server
[ "${0##*/}" != pct ] || kind=lxc
file=/etc/pve/$kind/$vmid.conf
cgroup=/sys/fs/cgroup/lxc/$vmid
pidfile=/var/run/qemu-server/$vmid.pid

# Like pmxcfs, gives each file a version that changes with it, and counts the changes.
list() {
  local folder files checksum path node id type number=0 version=0 entries=()
  for folder in /etc/pve/nodes/*; do
    # A file that moves to another node gets another version, too.
    number=$((number + 1))
    files=("$folder"/{qemu-server,lxc}/*.conf)
    [ ${#files[@]} -gt 0 ] || continue
    while read -r checksum _ path; do
      IFS=/ read -r _ _ _ _ node type id <<<"$path"
      entries+=("\"${id%.conf}\": { \"node\": \"$node\", \"type\": \"${type%-server}\", \"version\": $((checksum + number)) }")
    done < <(cksum "${files[@]}")
  done
  path=$(readlink -f /etc/pve/.vmlist)
  if [[ -e $path && $(<"$path") =~ [0-9]+ ]]; then version=${BASH_REMATCH[0]}; fi
  (IFS=, && echo "{\"version\": $((version + 1))${entries[*]:+, \"ids\": {${entries[*]}\}}}") >"$path.tmp"
  mv "$path.tmp" "$path"
}

get() { sed -n "/^\[/q; s/^$1: //p" "$file"; }

set_options() {
  local text
  text=$(<"$file")
  while [ $# -gt 0 ]; do
    if [ "$1" = --delete ]; then text=$(sed "/^$2: /d" <<<"$text"); else text="${1#--}: $2"$'\n'$(sed "/^${1#--}: /d" <<<"$text"); fi
    shift 2
  done
  echo "$text" >"$file.tmp" && mv "$file.tmp" "$file"
  list
}

hook() {
  [ -z "$(get hookscript)" ] || "$(pvesm path "$(get hookscript)")" "$vmid" "$1" ||
    { echo "hookscript error for $vmid on $1" >&2 && false; }
}

kill_guest() {
  [ ! -e "$cgroup" ] || rmdir "$cgroup"
  [ ! -e "$pidfile" ] || { kill "$(<"$pidfile")" && rm "$pidfile"; }
}

# Replaces the file with the standard input. The guest keeps its identity, or gets one, as with qemu-server 9.2.21 and later.
write() {
  local meta=
  [ ! -e "$file" ] || meta=$(get meta)
  [ -n "$meta" ] || printf -v meta 'rtime=%(%s)T000,uid=%020d' -1 "$SRANDOM"
  sed -e "1i meta: $meta" -e '1,/^\[/{/^meta: /d}' >"$file.tmp" && mv "$file.tmp" "$file" && list
}

identity=()
[ "$kind" = lxc ] || identity=(--smbios1 "uuid=$(</proc/sys/kernel/random/uuid)")

case $verb in
  list) list ;;
  config) sed '/^\[/,$d' "$file" ;;
  # `guest cmd VMID network-get-interfaces` prints the answer that a test has left for it.
  guest) [ "$vmid $2" = 'cmd network-get-interfaces' ] && cat "/var/run/qemu-server/$1.interfaces" ;;
  # Only the agent and setup pass a digest, and it comes last. A test may leave the script `before-set`, which runs before the checks.
  set)
    if [ "${*: -2:1}" = --digest ]; then
      [ ! -x "${0%/*}/before-set" ] || "${0%/*}/before-set" "$vmid"
      [ "${*: -1}" = "$(busybox sha1sum <"$file" | cut -d' ' -f1)" ] ||
        { echo 'checksum mismatch (file change by other user?)' >&2 && exit 255; }
      [ -z "$(get lock)" ] || { echo "VM is locked ($(get lock))" >&2 && exit 255; }
      set -- "${@:1:$#-2}"
    fi
    set_options "$@"
    ;;
  create) write <<<'lock: create' && set_options --delete lock "${identity[@]}" "$@" ;;
  clone)
    source=$file file=/etc/pve/$kind/$1.conf lock=clone
    [ "$kind" != lxc ] || lock=create
    sed -E "1i lock: $lock
      /^\[/,\$d; /^(template|smbios1):/d; s/=BC:24:11:..:../=BC:24:11:0${1:0:1}:${1:1}/" "$source" | write
    set_options --delete lock "${identity[@]}" "${@:2}"
    ;;
  template) set_options --template 1 ;;
  snapshot) printf '%s\n\n[%s]\n%s\n' "$(<"$file")" "$1" "$(sed '/^\[/,$d' "$file")" | write ;;
  rollback)
    set_options --lock rollback
    printf '%s\n\n%s\n' "$(sed "1,/^\[$1\]/d; /^\[/,\$d" "$file")" "$(sed -n '/^\[/,$p' "$file")" | write
    ;;
  backup) sed '/^\[/,$d' "$file" >"$vmid.backup" && set_options --lock backup && set_options --delete lock ;;
  begin-restore) set_options --lock create && write <<<'lock: create' ;;
  end-restore) write <"$vmid.backup" ;;
  start)
    [ $# -eq 0 ] || file=/etc/pve/nodes/$2/qemu-server/$vmid.conf
    PVE_MIGRATED_FROM=${2:-} hook pre-start
    if [ "$kind" = lxc ]; then
      mkdir -p "$cgroup"
      hook post-start || true
      exit
    fi
    mkdir -p "${pidfile%/*}"
    # Like QEMU, the process writes its own pid file.
    # shellcheck disable=SC2016
    setsid perl -e 'open F, ">", $ARGV[3]; print F "$$\n"; close F; sleep' -- \
      -id "$vmid" -pidfile "$pidfile" -smbios "type=1,$(get smbios1)" </dev/null &>/dev/null &
    until [ -s "$pidfile" ]; do sleep 0.05; done
    hook post-start || true
    ;;
  stop)
    # The target of an aborted migration calls only post-stop.
    if [ $# -eq 0 ]; then hook pre-stop || true; else file=/etc/pve/nodes/$2/qemu-server/$vmid.conf; fi
    kill_guest
    hook post-stop || true
    ;;
  migrate) mv "$file" "/etc/pve/nodes/$1/$kind/" && list && kill_guest ;;
  destroy) write <<<'lock: destroyed' && rm "$file" && list ;;
  *) echo "qm $verb is not supported here" >&2 && exit 1 ;;
esac
