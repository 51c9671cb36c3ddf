#!/bin/sh
# The libvirt hook of ippool. It passes each call to `ippool agent`, and returns when the guest's addresses are ready.
# `ippool setup libvirt` installs it as /etc/libvirt/hooks/qemu.d/ippool and /etc/libvirt/hooks/network.d/ippool.
#
#   ippool OBJECT OPERATION SUBOPERATION EXTRA   as libvirt calls it, with XML on stdin; https://libvirt.org/hooks.html
#   ippool show DOMAIN                           prints the addresses and settings of a domain as shell variables
#   ippool force DOMAIN                          lets the next start take the domain from the host where it ran last, and resume with any address
#   ippool forget UUID                           releases the addresses of a domain that libvirt no longer has
#
# libvirt passes almost no environment to a hook, so the settings are in /etc/ippool/hook.conf:
#
# IPPOOL_HOOK_SOCKET    the agent's socket
# IPPOOL_HOOK_NETWORKS  the libvirt networks that are bound to ippool, one on each line, escaped as in XML
# IPPOOL_HOOK_BRIDGES   the same for bridges. While the agent is down, domains that use none of these still start.
# IPPOOL_HOOK_STATE     the agent's state folder; default /var/lib/ippool-agent
# IPPOOL_HOOK_WAIT      how many seconds to wait for an agent that is not running; default 5
#
# Exit codes: 0 success, 1 the agent refused or is unreachable, 2 invalid usage.
set -fu
LC_ALL=C

IPPOOL_HOOK_SOCKET=/run/ippool-agent/agent.sock IPPOOL_HOOK_NETWORKS='' IPPOOL_HOOK_BRIDGES='' IPPOOL_HOOK_WAIT=5
IPPOOL_HOOK_STATE=/var/lib/ippool-agent
settings=${IPPOOL_HOOK_SETTINGS:-/etc/ippool/hook.conf}
newline='
'
IFS=$newline

fail() {
  printf 'ippool: %s\n' "$1" >&2
  exit "${2:-1}"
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

# post PATH SECONDS: sends $input to the agent, and sets $status and $body. Returns the exit code of curl.
post() {
  # --disable and --noproxy: ignore .curlrc and proxies. Without Expect, a large domain needs no second round trip.
  body=$(curl --disable --silent --noproxy '*' --unix-socket "$IPPOOL_HOOK_SOCKET" --max-time "$2" --header Expect: \
    --header 'X-Hook-Version: 2' --data-binary @- --write-out '%{http_code}' "http://agent/libvirt/$1" <<END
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
      127) fail 'curl is not installed. Install it: the hook needs it to reach the agent' ;;
    esac
    [ "$waited" -lt "$IPPOOL_HOOK_WAIT" ] ||
      fail "The agent is not running: nothing answers at $IPPOOL_HOOK_SOCKET. Start it with: systemctl start ippool-agent"
    sleep 1
    waited=$((waited + 1))
  done
  # An older agent does not know `restore`.
  [ "$1:$status" != restore:404 ] || body='' status=200
  [ "$status" = 200 ] || fail "$body"
}

# Tells an agent that is down that the domain in $input has stopped. Its guest may have migrated, so it must not start from the cache.
note_stop() {
  uuid=${input#*<uuid>}
  uuid=${uuid%%</uuid>*}
  case $uuid in '' | *[!0-9a-f-]*) return ;; esac
  folder=$IPPOOL_HOOK_STATE/stopped
  [ ! -d "$IPPOOL_HOOK_STATE" ] || { mkdir -p "$folder" && touch "$folder/$uuid" && sync "$folder" "$IPPOOL_HOOK_STATE"; }
}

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
  2:show | 2:force | 2:forget)
    load_settings
    input=$2
    require "$1"
    printf %s "$body"
    exit
    ;;
  *) fail "usage: $0 show|force|forget DOMAIN" 2 ;;
esac

# `reconnect` must never fail, because libvirt would kill the guest.
case $2 in prepare | restore | migrate | release | port-created) ;; *) exit 0 ;; esac
[ -e "$settings" ] || exit 0
load_settings
input=$(cat) || fail 'Cannot read the XML from libvirt. Check that cat is installed'

if [ "$2" = release ]; then
  if ! post release 5 || [ "$status" != 200 ]; then note_stop; fi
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
