#!/bin/sh
# The Proxmox VE hookscript of ippool. It passes each call to `ippool agent`, and returns when the guest's addresses are ready.
# `ippool setup proxmox` installs it as local:snippets/ippool.
#
#   ippool VMID PHASE      as Proxmox calls it
#   ippool VMID show       prints the addresses and settings of a VM as shell variables
#   ippool VMID ipconfig   allocates the addresses of a VM, and writes them into its cloud-init options
#   ippool VMID force      lets the next start succeed, even while the service or the agent is down; it also takes the VM's name
#
# /etc/ippool/hook.conf may set IPPOOL_HOOK_SOCKET, the agent's socket, IPPOOL_HOOK_STATE, its state folder, and IPPOOL_HOOK_WAIT, the
# seconds to wait for it.
# Exit codes: 0 success, 1 the agent refused or is unreachable, 2 invalid usage.
set -fu
LC_ALL=C

IPPOOL_HOOK_SOCKET=/run/ippool-agent/agent.sock IPPOOL_HOOK_STATE=/var/lib/ippool-agent IPPOOL_HOOK_WAIT=5
settings=${IPPOOL_HOOK_SETTINGS:-/etc/ippool/hook.conf}
vmid=${1:-} action=${2:-}
# `force` leaves a permit here, which needs neither the settings nor a writable disk. A hook with other settings has its own permits.
permits=${IPPOOL_HOOK_SETTINGS:-/run/ippool}.force
starting='' forced='' status='' body=''
newline='
'
IFS=$newline

usage() {
  echo "ippool: usage: $0 VMID show|ipconfig|force" >&2
  exit 2
}

# Every refusal of a start ends here: a permit overrides it, and otherwise it names the command that gives one.
fail() {
  if [ -n "$forced" ]; then
    printf 'ippool: Starting by force, despite this problem: %s\n' "$1" >&2
    options=$(options_of "$vmid")
    uuid=$(printf '%s\n' "$options" | sed -n 's/^smbios1:.*uuid=\([0-9a-fA-F-]*\).*/\1/p' | tr A-F a-f)
    # Only the agent's records know the ID of a guest without a UUID.
    [ -n "$uuid" ] || uuid=$(grep -rhsF "\"definition\":{\"vmid\":\"$vmid\"" "$IPPOOL_HOOK_STATE" |
      sed -n '1s/.*"content":{"id":"\([0-9a-f-]*\)".*/\1/p')
    withdraw_temporary "$options"
    clear_ports
    note forced
    exit 0
  fi
  override=${starting:+". If the VM starts anyway, it may get no address, or use one that another guest has. To accept that, run: ippool force $starting"}
  case $1 in *'ippool force '*) override='' ;; esac
  printf 'ippool: %s\n' "$1$override" >&2
  # Proxmox starts a stopped VM to back it up. A missing address is no reason to go without a backup.
  [ "$action" = pre-start ] && grep -qsx 'lock: backup' "/etc/pve/qemu-server/$vmid.conf" && exit 0
  exit 1
}

is_local() {
  [ -e "/etc/pve/qemu-server/$vmid.conf" ] || [ -e "/etc/pve/lxc/$vmid.conf" ]
}

# Prints the options of a VM or container of this node, without its snapshots.
options_of() {
  sed '/^\[/,$d' "/etc/pve/qemu-server/$1.conf" "/etc/pve/lxc/$1.conf" 2>/dev/null
}

# Ends the permits that are five minutes old, and the one that is given. Without any permit, no folder is left to check.
end_permits() {
  find "$permits" -type f \( -mmin +5 -o -name "${1:-}" \) -delete
  rmdir "$permits"
} 2>/dev/null

# Sets $forced if the VM has a permit, and ends that permit.
use_permit() {
  end_permits
  [ ! -f "$permits/$1" ] || { forced=yes && end_permits "$1"; }
}

# note FOLDER: leaves an empty file named $uuid for the agent.
note() {
  folder=$IPPOOL_HOOK_STATE/$1
  [ -n "$uuid" ] && mkdir -p "$folder" && touch "$folder/$uuid" && sync "$folder" "$IPPOOL_HOOK_STATE"
}

# withdraw_temporary DEFINITION: takes the VM's floating and expiring addresses from dnsmasq, because they may have moved to another VM.
# Their entries have a lease of 2m. The agent lists its servers in dhcp-servers, and repairs their files once it works again.
withdraw_temporary() {
  entries=$(printf '%s\n' "$1" | grep -oiE '([0-9a-f]{2}:){5}[0-9a-f]{2}' | sed 's/.*/^&,.*,2m$/')
  [ -n "$entries" ] && [ -f "$IPPOOL_HOOK_STATE/dhcp-servers" ] || return 0
  while read -r folder && read -r pid_file; do
    files=$(grep -rlis --include='ippool-*' -e "$entries" "$folder") || continue
    for file in $files; do rm -f "$file"; done
    read -r pid <"$pid_file" && grep -qsx dnsmasq "/proc/$pid/comm" && kill -HUP "$pid"
  done <"$IPPOOL_HOOK_STATE/dhcp-servers"
}

# permit ID NAME: lets the next start succeed. The agent's answer in $status and $body says what the VM will get.
permit() {
  # Without a permit, the agent still remembers its answer until it restarts.
  { [ -n "$1" ] && mkdir -p "$permits" && touch "$permits/$1"; } 2>/dev/null || [ "$status" = 200 ] ||
    fail "Cannot write to $permits. Run this command as root"
  [ "$status" != 200 ] || exec printf %s "$body"
  printf '%s\n' "The next start of $2 within 5 minutes is allowed." "${body:-The agent does not answer}." \
    'Warning: the VM gets only the permanent addresses that this host still serves for it. Without any, it starts without DHCP, and a static or saved guest may still use its old address.'
}

# Prints the settings in UTF-8 with LF. Editors also save UTF-16, Windows-1252, byte order marks, and other line ends.
decode_settings() {
  start=$(od -An -tx1 -N2 "$settings") || return
  case $start in
    *'00 00') false ;;
    *'ff fe' | *' 00') text=$(iconv -f UTF-16LE -t UTF-8 "$settings") ;;
    *'fe ff' | *'00 '*) text=$(iconv -f UTF-16BE -t UTF-8 "$settings") ;;
    *) text=$(iconv -f UTF-8 -t UTF-8 "$settings") || text=$(iconv -f WINDOWS-1252 -t UTF-8 "$settings") ;;
  esac || return
  # One program for each pipeline, which reports only the failure of its last one.
  text=$(printf '%s\n' "$text" | LC_ALL=C sed "$(printf 's/^\357\273\277//; s/\r*$//')") || return
  printf '%s\n' "$text" | tr '\r' '\n'
}

# Starts no process for the usual file, which is ASCII with LF.
load_settings() {
  [ -e "$settings" ] || return 0
  if [ ! -r "$settings" ] || [ -d "$settings" ]; then fail "Cannot read $settings"; fi
  text=''
  while IFS='' read -r line || [ -n "$line" ]; do
    case $line in *[![:print:][:blank:]]*)
      text=$(decode_settings 2>/dev/null) ||
        fail "Cannot decode $settings. Save it as UTF-8, and check that od, iconv, sed, and tr are installed"
      break
      ;;
    esac
    text=$text$line$newline
  done <"$settings"
  # Without `command`, a syntax error would end the shell before a permit could override it.
  command eval "$text$newline:" || fail "$settings has a syntax error. Correct it, or run ippool setup again"
}

# Takes the ports of the guest out of the port filter.
clear_ports() {
  # Settings with an error may not have been loaded.
  [ -n "${IPPOOL_HOOK_FILTER:-}" ] || [ -e "$IPPOOL_HOOK_STATE/filter" ] || return 0
  PATH=$PATH:/usr/sbin:/sbin
  for port in $(nft list map bridge ippool ports | grep -oE "\"(tap|veth)${vmid}i[0-9]+\""); do
    nft "delete element bridge ippool ports { $port }"
  done
} 2>/dev/null

# post SECONDS: sets $status and $body. Returns the exit code of curl.
post() {
  body=$(curl --disable --silent --noproxy '*' --unix-socket "$IPPOOL_HOOK_SOCKET" --max-time "$1" --data "$vmid" \
    --header 'X-Hook-Version: 2' --header "X-Forced: $forced" --write-out '%{http_code}' "http://agent/proxmox/$action") || return
  status=${body#"${body%???}"} body=${body%???}
}

# Replaces the name in $vmid with the VMID.
find_by_name() {
  name=$vmid vmid=''
  files=$(grep -rlsxF --include='*.conf' -e "name: $name" -e "hostname: $name" /etc/pve/qemu-server/ /etc/pve/lxc/)
  for file in $files; do
    id=$(basename "$file" .conf)
    options_of "$id" | grep -qxF -e "name: $name" -e "hostname: $name" || continue
    # The clone of a container has the name of its template.
    if options_of "$id" | grep -qx 'template: 1'; then continue; fi
    [ -z "$vmid" ] || fail "VMs $vmid and $id are both named \"$name\". Use the VMID"
    vmid=$id
  done
  [ -n "$vmid" ] || fail "This node has no VM named \"$name\". Use a name or VMID from qm list or pct list"
}

force() {
  if (load_settings); then load_settings; fi
  post 10 || body=''
  is_local || [ "$status" = 200 ] || fail "${body:-This node has no VM $vmid. Use a name or VMID from qm list or pct list}"
  permit "$vmid" "VM $vmid"
}

case $action:$vmid in force:*[!0-9]*) find_by_name ;; esac
case $vmid in '' | *[!0-9]*) usage ;; esac
case $action in
  pre-start)
    # During an incoming migration, the source has the file.
    if is_local; then starting=$vmid; fi
    [ ! -d "$permits" ] || use_permit "$starting"
    ;;
  show | ipconfig) ;;
  force) force; exit ;;
  # The agent also notices these by itself.
  post-start | post-stop)
    (load_settings; post 5 || [ "$action" = post-start ] || clear_ports)
    exit 0
    ;;
  pre-* | post-*) exit 0 ;;
  *) usage ;;
esac

load_settings
waited=0
until post 60; do
  case $? in
    28) fail 'The agent did not answer within 60 seconds. See: journalctl -u ippool-agent' ;;
    127) fail 'curl is not installed. Install it: the hookscript needs it to reach the agent' ;;
  esac
  [ "$waited" -lt "$IPPOOL_HOOK_WAIT" ] ||
    fail "The agent is not running: nothing answers at $IPPOOL_HOOK_SOCKET. Start it with: systemctl start ippool-agent"
  sleep 1
  waited=$((waited + 1))
done
[ "$status" = 200 ] || fail "$body"
[ "$action" = ipconfig ] || exec printf %s "$body"

set --
for line in $body; do
  case $line in
    'warning: '*) printf 'ippool: %s\n' "$line" >&2 ;;
    *) set -- "$@" "$line" ;;
  esac
done
exec qm set "$vmid" "$@"
