#!/bin/sh
# The Proxmox VE hookscript of ippool. It passes each call to `ippool agent`, and returns when the guest's addresses are ready.
# `ippool setup proxmox` installs it as local:snippets/ippool.
#
#   ippool VMID PHASE      as Proxmox calls it
#   ippool VMID show       prints the addresses and settings of a VM as shell variables
#   ippool VMID ipconfig   allocates the addresses of a VM, and writes them into its cloud-init options
#   ippool VMID force      lets the next start take the VM from a host outside this cluster
#
# /etc/ippool/hook.conf may set IPPOOL_HOOK_SOCKET, the agent's socket, and IPPOOL_HOOK_WAIT, the seconds to wait for the agent.
# Exit codes: 0 success, 1 the agent refused or is unreachable, 2 invalid usage.
set -fu
LC_ALL=C

IPPOOL_HOOK_SOCKET=/run/ippool-agent/agent.sock IPPOOL_HOOK_WAIT=5
settings=${IPPOOL_HOOK_SETTINGS:-/etc/ippool/hook.conf}
vmid=${1:-} action=${2:-}
newline='
'

usage() {
  echo "ippool: usage: $0 VMID show|ipconfig|force" >&2
  exit 2
}

fail() {
  printf 'ippool: %s\n' "$1" >&2
  # Proxmox starts a stopped VM to back it up. A missing address is no reason to go without a backup.
  [ "$action" = pre-start ] && grep -qsx 'lock: backup' "/etc/pve/qemu-server/$vmid.conf" && exit 0
  exit 1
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
  eval "$text"
}

# post SECONDS: sets $status and $body. Returns the exit code of curl.
post() {
  body=$(curl --disable --silent --noproxy '*' --unix-socket "$IPPOOL_HOOK_SOCKET" --max-time "$1" --data "$vmid" \
    --header 'X-Hook-Version: 2' --write-out '%{http_code}' "http://agent/proxmox/$action") || return
  status=${body#"${body%???}"} body=${body%???}
}

case $vmid in '' | *[!0-9]*) usage ;; esac
# Containers are left alone.
case $action in pre-* | post-*) [ ! -e "/etc/pve/lxc/$vmid.conf" ] || exit 0 ;; esac
case $action in
  pre-start | show | ipconfig | force) ;;
  # The agent also notices these by itself.
  post-start | post-stop) (load_settings; post 5); exit 0 ;;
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

IFS=$newline
set --
for line in $body; do
  case $line in
    'warning: '*) printf 'ippool: %s\n' "$line" >&2 ;;
    *) set -- "$@" "$line" ;;
  esac
done
exec qm set "$vmid" "$@"
