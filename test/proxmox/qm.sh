#!/bin/bash
# Stands in for qm. It writes the files of pmxcfs, and calls the hookscript, in the order of qemu-server 9.2. A process that sleeps
# takes the place of QEMU. A live migration is `start VMID --migratedfrom NODE` on the target, and then `migrate` on the source.
set -euo pipefail
shopt -s nullglob

verb=$1 vmid=${2:-}
shift $(($# > 1 ? 2 : 1))
file=/etc/pve/qemu-server/$vmid.conf
pidfile=/var/run/qemu-server/$vmid.pid

# Like pmxcfs, gives each file a version that changes with it.
list() {
  local path node id type entries=()
  for path in /etc/pve/nodes/*/{qemu-server,lxc}/*.conf; do
    IFS=/ read -r _ _ _ _ node type id <<<"$path"
    entries+=("\"${id%.conf}\": { \"node\": \"$node\", \"type\": \"${type%-server}\", \"version\": $(cksum <<<"$path$(<"$path")" | cut -d' ' -f1) }")
  done
  path=$(readlink -f /etc/pve/.vmlist)
  (IFS=, && echo "{\"version\": $RANDOM${entries[*]:+, \"ids\": {${entries[*]}\}}}") >"$path.tmp"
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

kill_qemu() { [ ! -e "$pidfile" ] || { kill "$(<"$pidfile")" && rm "$pidfile"; }; }
new_uuid() { echo "uuid=$(</proc/sys/kernel/random/uuid)"; }

case $verb in
  list) list ;;
  config) sed '/^\[/,$d' "$file" ;;
  # `guest cmd VMID network-get-interfaces` prints the answer that a test has left for it.
  guest) [ "$vmid $2" = 'cmd network-get-interfaces' ] && cat "/var/run/qemu-server/$1.interfaces" ;;
  set) set_options "$@" ;;
  create) touch "$file" && set_options --smbios1 "$(new_uuid)" "$@" ;;
  clone)
    source=$file file=/etc/pve/qemu-server/$1.conf
    sed -E "/^\[/,\$d; /^template:/d; s/=BC:24:11:..:../=BC:24:11:0${1:0:1}:${1:1}/" "$source" >"$file"
    set_options --smbios1 "$(new_uuid)" "${@:2}"
    ;;
  start)
    [ $# -eq 0 ] || file=/etc/pve/nodes/$2/qemu-server/$vmid.conf
    PVE_MIGRATED_FROM=${2:-} hook pre-start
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
    kill_qemu
    hook post-stop || true
    ;;
  migrate) mv "$file" "/etc/pve/nodes/$1/qemu-server/" && list && kill_qemu ;;
  destroy) echo 'lock: destroyed' >"$file" && list && rm "$file" && list ;;
  *) echo "qm $verb is not supported here" >&2 && exit 1 ;;
esac
