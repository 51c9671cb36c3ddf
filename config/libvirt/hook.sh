#!/bin/sh
# The libvirt hook of ippool. It passes each call to `ippool agent`, and returns when the guest's addresses are ready.
# `ippool setup libvirt` installs it as /etc/libvirt/hooks/qemu.d/ippool and /etc/libvirt/hooks/network.d/ippool.
#
#   ippool OBJECT OPERATION SUBOPERATION EXTRA   as libvirt calls it, with XML on stdin; https://libvirt.org/hooks.html
#   ippool show DOMAIN                           prints the addresses and settings of a domain as shell variables
#   ippool force DOMAIN                          lets the next start succeed, even while the service or the agent is down
#   ippool forget UUID                           releases the addresses of a domain that libvirt no longer has
#   ippool register NETWORK                      tells systemd-resolved about a network's DNS domain, as each start and stop of a guest does
#
# libvirt passes almost no environment to a hook, so the settings are in /etc/ippool/hook.conf:
#
# IPPOOL_HOOK_SOCKET    the agent's socket
# IPPOOL_HOOK_NETWORKS  the libvirt networks that are bound to ippool, one on each line, escaped as in XML
# IPPOOL_HOOK_BRIDGES   the same for bridges. While the agent is down, domains that use none of these still start.
# IPPOOL_HOOK_FILTER    yes if a binding has a port filter
# IPPOOL_HOOK_STATE     the agent's state folder; default /var/lib/ippool-agent
# IPPOOL_HOOK_WAIT      how many seconds to wait for an agent that is not running; default 5
#
# A network with a dedicated DNS domain also has /etc/ippool/resolved-NETWORK.conf, with one line: BRIDGE ADDRESS DOMAIN.
#
# Exit codes: 0 success, 1 the agent refused or is unreachable, 2 invalid usage.
set -fu
LC_ALL=C

IPPOOL_HOOK_SOCKET=/run/ippool-agent/agent.sock IPPOOL_HOOK_NETWORKS='' IPPOOL_HOOK_BRIDGES='' IPPOOL_HOOK_WAIT=5
IPPOOL_HOOK_STATE=/var/lib/ippool-agent
settings=${IPPOOL_HOOK_SETTINGS:-/etc/ippool/hook.conf}
# `force` leaves a permit here, which needs neither the settings nor a writable disk. A hook with other settings has its own permits.
permits=${IPPOOL_HOOK_SETTINGS:-/run/ippool}.force
# This file has content from `prepare` until `started`. If it still has at `release`, the guest has never run, and cannot have migrated.
starting=${IPPOOL_HOOK_SETTINGS:-/run/ippool}.starting-${1:-}
is_start='' forced='' managed='' failed='' status='' body=''
newline='
'
IFS=$newline

# Every refusal of a start ends here: a permit overrides it, and otherwise it names the command that gives one.
fail() {
  if [ -n "$forced" ]; then
    printf 'ippool: Starting by force, despite this problem: %s\n' "$1" >&2
    withdraw_temporary "$input"
    # The agent would apply the marker of an earlier stop to this guest.
    note forced && rm -f "$IPPOOL_HOOK_STATE/stopped/$uuid"
    # If this start fails, its `release` must stand in for that marker.
    end_start
    exit 0
  fi
  if [ -n "$is_start" ]; then read_uuid; else uuid=''; fi
  override=${uuid:+". If the VM starts anyway, it may get no address, or use one that another guest has. To accept that, run: ippool force $uuid"}
  case $1 in *'ippool force '*) override='' ;; esac
  printf 'ippool: %s\n' "$1$override" >&2
  exit "${2:-1}"
}

# Ends the permits that are five minutes old, and the one that is given. Without any permit, no folder is left to check.
end_permits() {
  find "$permits" -type f \( -mmin +5 -o -name "${1:-}" \) -delete
  rmdir "$permits"
} 2>/dev/null

# Succeeds if a start was under way. It empties the file first, because a security policy may forbid rm.
end_start() {
  [ -s "$starting" ] && true >"$starting" && { rm -f "$starting" || true; }
} 2>/dev/null

# read_permit OPERATION: sets $forced if the domain has a permit. A start takes several calls, so `prepare` only marks the permit as used.
read_permit() {
  read_uuid
  end_permits
  [ -f "$permits/$uuid" ] || return 0
  forced=yes
  # Both branches renew the permit, so that it cannot expire in the middle of a start.
  if [ "$1" = prepare ]; then echo used >"$permits/$uuid"; else touch "$permits/$uuid"; fi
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

# Whether the settings turn the port filter on. Unlike load_settings, it cannot fail and never starts a process.
has_filter() {
  while read -r line || [ -n "$line" ]; do
    case $line in IPPOOL_HOOK_FILTER=yes*) return 0 ;; esac
  done <"$settings"
  return 1
} 2>/dev/null

# Takes the ports of the domain in $input out of the port filter, including those that an earlier domain had under the same names.
clear_ports() {
  read_uuid
  PATH=$PATH:/usr/sbin:/sbin
  for entry in $(nft list map bridge ippool ports | grep -oE '"[^" ]+" comment "[^" ]+'); do
    port=${entry#\"}
    port=${port%%\"*}
    case ${entry##*\"}:$input in "$uuid":* | *"<target dev="[\'\"]"$port"[\'\"]*)
      nft "delete element bridge ippool ports { \"$port\" }"
      ;;
    esac
  done
} 2>/dev/null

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

# post PATH SECONDS: sends $input to the agent, and sets $status and $body. Returns the exit code of curl.
post() {
  # --disable and --noproxy: ignore .curlrc and proxies. Without Expect, a large domain needs no second round trip.
  body=$(curl --disable --silent --noproxy '*' --unix-socket "$IPPOOL_HOOK_SOCKET" --max-time "$2" --header Expect: \
    --header 'X-Hook-Version: 2' --header "X-Forced: $forced" --header "X-Managed-Save: $managed" \
    --header "X-Failed-Start: $failed" --data-binary @- --write-out '%{http_code}' "http://agent/libvirt/$1" <<END
$input
END
  ) || return
  status=${body#"${body%???}"} body=${body%???}
}

# require PATH: the same, but waits for an agent that is starting, and fails unless it agrees. Every call can be repeated.
require() {
  waited=0
  until post "$1" 60; do
    case $? in
      28) fail 'The agent did not answer within 60 seconds. See: journalctl -u ippool-agent' ;;
      126) fail 'The hook may not run curl, which it needs to reach the agent. Allow that in the AppArmor or SELinux policy of libvirt' ;;
      127) fail 'curl is not installed. Install it: the hook needs it to reach the agent' ;;
    esac
    [ "$waited" -lt "$IPPOOL_HOOK_WAIT" ] ||
      fail "The agent is not running: nothing answers at $IPPOOL_HOOK_SOCKET. Start it with: systemctl start ippool-agent. If it is running, libvirt may be confined: let AppArmor, SELinux, and the systemd unit of libvirt allow that socket"
    sleep 1
    waited=$((waited + 1))
  done
  [ "$status" = 200 ] || fail "$body"
}

# Copies stdin to stdout. AppArmor may forbid cat; the shell then reads one byte at a time, which is slower.
read_input() {
  cat 2>/dev/null || while IFS='' read -r line || [ -n "$line" ]; do printf '%s\n' "$line"; done
}

# Sets $uuid to that of the domain in $input, or of the owner of the port. It is empty if there is none.
read_uuid() {
  uuid=$input
  case $uuid in *'<networkport>'*'<owner>'*) uuid=${uuid#*<owner>} ;; esac
  uuid=${uuid#*<uuid>}
  uuid=${uuid%%</uuid>*}
  case $uuid in *[!0-9a-f-]*) uuid='' ;; esac
}

# force DOMAIN: a user runs this, so it may call libvirt. `virsh domuuid` would take a name such as 7 for the ID of another domain.
force() {
  input=$1
  uuid=$(printf '%s\n' "$1" | tr A-F a-f | grep -xE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}')
  [ -n "$uuid" ] || for row in $(virsh --readonly --connect qemu:///system list --all --uuid --name 2>/dev/null); do
    [ "${row#* }" != "$1" ] || uuid=${row%% *}
  done
  if (load_settings); then load_settings; fi
  # An agent that kept a copy of the permit could use it for a second start.
  if { [ -n "$uuid" ] && mkdir -p "$permits" && touch "$permits/$uuid"; } 2>/dev/null; then forced=yes; fi
  post force 10 || body=''
  forced=''
  [ -n "$uuid" ] || [ "$status" = 200 ] || fail "${body:-libvirt lists no domain named \"$1\". Use a name from virsh list --all, or a UUID}"
  permit "$uuid" "$1"
}

# `operstate` rises when systemd-resolved is told of the carrier, and `carrier` falls before it is told of the loss.
has_carrier() {
  read -r carrier <"/sys/class/net/$bridge/carrier" && read -r operstate <"/sys/class/net/$bridge/operstate" &&
    [ "$carrier" = 1 ] && [ "$operstate" != down ]
} 2>/dev/null

# tell_resolved FILE: `default-route` keeps systemd-resolved from sending the host's other queries to the network's dnsmasq. It ignores
# that setting for a bridge without a carrier, and lists the server in the resolv.conf that Docker copies into containers, whose queries
# dnsmasq drops. So the bridge has a server only while it has a carrier.
tell_resolved() {
  IFS=' ' read -r bridge address domain <"$1" && resolvectl default-route "$bridge" false && resolvectl domain "$bridge" "$domain" || return
  told=nothing
  # Another guest may start or stop meanwhile, and its hook may be faster.
  while :; do
    if has_carrier; then server=$address; else server=''; fi
    [ "$server" != "$told" ] || return 0
    resolvectl dns "$bridge" "$server" || return
    told=$server
  done
}

# register FILE [OPERATION]: a bridge gets its carrier after `port-created`, and with STP up to 30 seconds after its first port.
register() {
  tell_resolved "$1" || return
  [ -z "$told" ] && { [ "${2:-}" = port-created ] || [ -n "$(ls "/sys/class/net/$bridge/brif")" ]; } || return 0
  (
    exec </dev/null >/dev/null 2>&1
    for _ in $(seq 40); do
      sleep 1
      if has_carrier; then tell_resolved "$1" && exit; fi
    done &
  )
}

# register_all OPERATION: libvirt waits until the hook's output is closed, so the background jobs must not inherit it.
register_all() (
  exec </dev/null >/dev/null 2>&1
  set +f
  for file in "${settings%/*}"/resolved-*.conf; do
    if [ -f "$file" ]; then register "$file" "$1" & fi
  done
)

# Whether $input, the XML of a domain or of a network's port, names a bound network or bridge.
is_bound() {
  for name in $IPPOOL_HOOK_NETWORKS; do
    case $input in *" network="[\'\"]"$name"[\'\"]* | *"<name>$name</name>"*"<networkport>"*) return 0 ;; esac
  done
  for name in $IPPOOL_HOOK_BRIDGES; do
    case $input in *" bridge="[\'\"]"$name"[\'\"]*) return 0 ;; esac
  done
  return 1
}

case $#:${1:-} in
  4:*) ;;
  2:force)
    force "$2"
    exit
    ;;
  2:register)
    register "${settings%/*}/resolved-$2.conf" || exit 1
    exit
    ;;
  2:show | 2:forget)
    load_settings
    input=$2
    require "$1"
    printf %s "$body"
    exit
    ;;
  *) fail "usage: $0 show|force|forget DOMAIN" 2 ;;
esac

# A guest that names a network's bridge instead of the network causes no `port-` operation.
case $2 in started | release | port-created | port-deleted) ! command -v resolvectl >/dev/null || register_all "$2" ;; esac

# `reconnect` must never fail, because libvirt would kill the guest.
case $2 in
  prepare | restore | migrate | release | port-created | updated) ;;
  start) has_filter || exit 0 ;;
  started)
    end_start
    [ -d "$permits" ] || exit 0
    ;;
  # libvirtd may have crashed before it called `started` for a guest that runs.
  reconnect)
    end_start
    exit 0
    ;;
  *) exit 0 ;;
esac
[ -e "$settings" ] || exit 0
if [ "$2" = updated ]; then
  # `virsh net-update` may have pinned an address. It succeeds without the agent too, which then finds the pin later.
  input=''
  (load_settings && post updated 5)
  exit 0
fi
if [ "$2" = start ]; then
  # The port filter never keeps a guest from starting.
  input=$(read_input)
  (load_settings && post start 5 && [ "$status" = 200 ]) || clear_ports
  exit 0
fi
input=$(read_input)
case $2 in
  prepare | restore | port-created)
    is_start=yes
    [ "$2" != prepare ] || echo yes 2>/dev/null >"$starting"
    [ ! -d "$permits" ] || read_permit "$2"
    # The agent may not read this folder, and cannot ask libvirt while a hook is running.
    [ "$2" != restore ] || [ ! -e "/var/lib/libvirt/qemu/save/$1.save" ] || managed=yes
    ;;
  # A start that fails ends here instead of in `started`.
  release)
    if end_start; then failed=yes; fi
    [ -d "$permits" ] && read_uuid && [ -s "$permits/$uuid" ] && end_permits "$uuid"
    ;;
  started)
    read_uuid
    end_permits "$uuid"
    exit 0
    ;;
esac
load_settings

if [ "$2" = release ]; then
  # An agent that has missed the stop must not start the domain from its cache, because the guest may have migrated.
  if ! post release 5 || [ "$status" != 200 ]; then
    read_uuid
    [ -n "$failed" ] || [ ! -d "$IPPOOL_HOOK_STATE" ] || note stopped
    if has_filter; then clear_ports; fi
  fi
  exit 0
elif is_bound; then
  require "$2"
else
  # The domain depends on the agent only if the agent has a binding that the settings lack, and refuses it.
  post "$2" 5 || exit 0
  [ "$status" != 409 ] || fail "$body"
  [ "$2:$status" = migrate:200 ] || exit 0
fi
# libvirt reads the output of `migrate` and `restore` as the domain's new definition. The agent adds a ticket to that of a migration.
printf %s "$body"
