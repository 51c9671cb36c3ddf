# shellcheck shell=sh
# The other scripts source this file. They keep their state beside it:
#
#   vms/.host                the name under which ippool records these VMs
#   vms/ID/allocation.json   ippool's response at the VM's last start
#   vms/ID/pid               the process ID of the VM's QEMU
#
# They read IPPOOL_URL, and IPPOOL_TOKEN if the server requires a token.
url=${IPPOOL_URL:-http://127.0.0.1:8080}

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# send METHOD PATH [BODY]: prints the response. Neither the body nor the token
# is an argument of curl: a list can be too long, and ps would show the token.
send() {
  printf %s "${3:-}" | curl -sS --globoff --noproxy '*' --max-time 10 \
    --fail-with-body -X "$1" -H 'Content-Type: application/json' -H @/dev/fd/3 \
    ${3:+-d @-} "${url%/}/api/v1/$2" 3<<HEADER
${IPPOOL_TOKEN:+Authorization: Bearer $IPPOOL_TOKEN}
HEADER
}

# request METHOD PATH [BODY]: sets $reply, and on failure also $code. Every
# request is safe to repeat, so it is retried while ippool restarts.
request() {
  for pause in 0 1 2 4 8 16; do
    sleep "$pause"
    reply=$(send "$@") && return
    code=$(from_reply .code 2>/dev/null) || code=''
    case $code in
      '' | loading | overloaded | rate_limited | store_unavailable) ;;
      *) return 1 ;;
    esac
  done
  [ -n "$code" ] || fail "No response from ippool at $url."
  return 1
}

# from_reply FILTER: applies a jq filter to $reply.
from_reply() {
  printf %s "$reply" | jq -r "$1"
}

# The host name is stored with the VMs, so a new container keeps it. Its random
# part makes it differ for each copy of these scripts. If two first starts run
# at once, ln lets only one of them choose the name.
create_host_name() {
  [ ! -e vms/.host ] || return 0
  mkdir -p vms
  draft=$(mktemp vms/.host.XXXXXX)
  echo "$(uname -n)-$(od -An -N4 -tx1 /dev/urandom | tr -d ' ')" >"$draft"
  sync "$draft"
  ln "$draft" vms/.host 2>/dev/null || true
  rm "$draft"
}

host_name() {
  grep -s . vms/.host ||
    fail "$PWD/vms/.host is missing or empty. Start a VM first, or mount vms/."
}

# check_id ID: an ID becomes the name of a folder, so it must not be a path.
check_id() {
  case $1 in '' | [.-]* | */*) fail "\"$1\" is not the ID of a VM." ;; esac
}

# is_running ID: the process ID in a stale file may belong to another program.
is_running() {
  pid=$(cat "vms/$1/pid" 2>/dev/null) &&
    grep -qsF "vms/$1/pid" "/proc/$pid/cmdline"
}
