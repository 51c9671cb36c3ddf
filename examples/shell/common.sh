# shellcheck shell=sh
# The other scripts source this file. They keep their state beside it:
#
#   vms/.host                the name under which ippool records these VMs
#   vms/ID/allocation.json   ippool's response at the VM's last start
#   vms/ID/pid               the process ID of the VM's QEMU
#
# They read IPPOOL_URL, and IPPOOL_TOKEN and IPPOOL_CACERT if the server needs
# them. IPPOOL_HYPERVISOR chooses the host name at the first start.
url=${IPPOOL_URL:-http://127.0.0.1:8080}
chosen=${IPPOOL_HYPERVISOR:-}

warn() {
  printf '%s\n' "$*" >&2
}

fail() {
  warn "$@"
  exit 1
}

# send METHOD PATH [BODY]: prints the response. Neither the body nor the token
# is an argument of curl: a list can be too long, and ps would show the token.
send() {
  printf %s "${3:-}" | curl -sS --globoff --noproxy '*' --max-time 10 \
    --fail-with-body -X "$1" -H 'Content-Type: application/json' -H @/dev/fd/3 \
    ${IPPOOL_CACERT:+--cacert "$IPPOOL_CACERT"} ${3:+-d @-} \
    "${url%/}/api/v1/$2" 3<<HEADER
${IPPOOL_TOKEN:+Authorization: Bearer $IPPOOL_TOKEN}
HEADER
}

# request METHOD PATH [BODY]: sets $reply, and on failure also $code and
# $curl_code.
request() {
  reply=$(send "$@") && return
  curl_code=$?
  code=$(from_reply .code 2>/dev/null) || code=''
  return 1
}

failed_temporarily() {
  case $code in
    '' | loading | overloaded | rate_limited | store_unavailable) ;;
    *) return 1 ;;
  esac
}

# retry COMMAND...: repeats a command that makes requests while ippool restarts.
# Every request of these scripts is safe to repeat.
retry() {
  for pause in 0 1 2 4 8 16; do
    sleep "$pause"
    "$@" && return
    failed_temporarily || return 1
  done
  case $curl_code in
    60 | 77) # an untrusted certificate, or an unreadable CA file
      fail "Cannot verify the certificate of $url." \
        'Set IPPOOL_CACERT to a readable file with its CA certificate,' \
        'and check its host names and expiry.'
      ;;
  esac
  [ -n "$code" ] || fail "No response from ippool at $url."
  return 1
}

is_last_attempt() {
  [ "$pause" = 16 ]
}

# from_reply FILTER: applies a jq filter to $reply.
from_reply() {
  printf %s "$reply" | jq -r "$1"
}

# The host name is stored with the VMs, so a new container keeps it. The random
# part of the default makes it differ for each copy of these scripts. If two
# first starts run at once, ln lets only one of them choose the name.
create_host_name() {
  [ ! -e vms/.host ] || return 0
  mkdir -p vms
  [ -z "$chosen" ] || refuse_used_host_name
  draft=$(mktemp vms/.host.XXXXXX)
  suffix=$(od -An -N4 -tx1 /dev/urandom | tr -d ' ')
  printf '%s\n' "${chosen:-$(uname -n)-$suffix}" >"$draft"
  sync "$draft"
  ln "$draft" vms/.host 2>/dev/null || true
  rm "$draft"
}

# If vms/ is not mounted, its list would release the chosen host's running VMs.
refuse_used_host_name() {
  query=$(jq -rn --arg host "$chosen" '@uri "host=\($host)&limit=1"')
  retry request GET "allocations?$query" || fail "$(from_reply .error)"
  # Another first start may have been faster.
  if [ "$(from_reply length)" = 0 ] || [ -e vms/.host ]; then return; fi
  fail "ippool has VMs of $chosen, but $PWD/vms/.host is missing." \
    'Mount vms/. Only if none of those VMs runs, create the file:' \
    "echo $chosen > $PWD/vms/.host"
}

host_name() {
  name=$(grep -s . vms/.host) ||
    fail "$PWD/vms/.host is missing or empty. Start a VM first, or mount vms/."
  [ "${chosen:-$name}" = "$name" ] ||
    warn "IPPOOL_HYPERVISOR is ignored, because $PWD/vms/.host names the host $name."
  printf '%s\n' "$name"
}

# check_id ID: an ID becomes the name of a folder, so it must not be a path.
check_id() {
  case $1 in
    '' | [.-]* | */* | lost+found) fail "\"$1\" is not the ID of a VM." ;;
  esac
}

# is_running ID: the process ID in a stale file may belong to another program.
is_running() {
  read -r pid 2>/dev/null <"vms/$1/pid" &&
    grep -qsF "vms/$1/pid" "/proc/$pid/cmdline"
}

# send_list HOST: sends the saved responses of all VMs, including stopped ones,
# and says which of them run. A VM without a readable response is listed by ID.
# The list may be empty, because host_name has shown that vms/ is mounted.
send_list() {
  # A failed listing must stop the script: an empty list says no VM is left.
  ids=$(ls vms) || exit 1
  list=$(printf '%s\n' "$ids" | while read -r id; do
    if [ "$id" = lost+found ] || [ -f "vms/$id" ]; then continue; fi
    read -r entry 2>/dev/null <"vms/$id/allocation.json" || entry=''
    if is_running "$id"; then running=true; else running=false; fi
    printf '%s/%s/%s\n' "$id" "$running" "$entry"
  done | jq -cRn --arg host "$1" '{
    host: $host, complete: true, allow_empty: true, dry_run: false,
    live: [inputs | capture("^(?<id>[^/]+)/(?<running>[^/]+)/(?<entry>.*)")
      | .id as $id
      | try ((.entry | fromjson) + {running: (.running == "true")}) catch $id]
  }') || exit 1
  request POST reconcile "$list"
}

# Prints what the list in $reply has changed.
print_changes() {
  from_reply '(.missing[] | select(.released) | "Released \(.ip) of \(.vm_id)"),
    (.restored[] | "Restored \(.ip) of \(.vm_id)"),
    (.moved[]? | "Moved \(.ip) of \(.vm_id) to this host")'
}
