#!/bin/sh
# Allocates an address when a VM starts, keeps it while the VM is stopped, and releases it when the VM is destroyed. Call it
# from a lifecycle hook of your hypervisor, with an id that is never reused, such as the UUID of the VM:
#
#   vm-hook.sh start VM_ID [HOSTNAME]   prints IP, GATEWAY, PREFIX_LENGTH, and NETWORK as shell variables. The same
#                                       VM always gets the same address. Exit 1: do not start the VM. If the network
#                                       ties a MAC to the address, it also prints FIXED_MAC, which the NIC must have.
#   vm-hook.sh stop VM_ID [IP]          keeps the address, unless IPPOOL_RELEASE is stop
#   vm-hook.sh destroy VM_ID [IP]       releases all addresses of the VM; succeeds if there are none. With the IP that
#                                       `start` printed, a late call cannot release a newer address of the VM.
#   vm-hook.sh migrate-begin VM_ID      on the target of a live migration, before the VM starts there. From then on, the
#                                       source cannot release the address, even if its `stop` or `destroy` arrives late.
#   vm-hook.sh migrate-end VM_ID        on the target, if the source does not call `stop` or `destroy`
#
#   settings=$(vm-hook.sh start "$uuid") || exit 1
#   eval "$settings"
#
# libvirt: install this file as /etc/libvirt/hooks/qemu. The id is the UUID of the domain. Each of its interfaces gets an
# address; the NIC is named after its MAC address, except for the first one, which has no name. libvirt never says that a VM
# is destroyed, so there the default of IPPOOL_RELEASE is stop: the VM still gets the same addresses if it starts again
# within the --sticky time of the network.
#
# IPPOOL_URL      URL of ippool, default http://127.0.0.1:8080
# IPPOOL_CACERT   PEM file with the authority of an https URL; default: those of the system
# IPPOOL_TOKEN    secret of a token, if ippool requires one; the role allocator suffices
# IPPOOL_SECONDS  how long to retry while ippool restarts or its pool is exhausted; default 15
# IPPOOL_RELEASE  when to release: destroy (default), stop, or never
# IPPOOL_NETWORK  networks by id, name, or CIDR, separated by commas; default: default. The variables of a second
#                 network are IP_2, GATEWAY_2, and so on: v4,v6 makes a dual-stack VM.
# IPPOOL_NETWORK_2, IPPOOL_NETWORK_3 …  the same for the second and third interface of a libvirt domain; default:
#                 IPPOOL_NETWORK. If it is empty, that interface gets no address.
# IPPOOL_NIC      name of the NIC, if the VM has several
# IPPOOL_MAC      MAC address of the NIC; auto derives one from the address, which `start` prints as MAC
# IPPOOL_HOST     name of this hypervisor, default its host name. It must be unique.
#
# Requires curl 7.71 or later. Exit codes: 0 success, 1 ippool refused or is unreachable, 2 invalid usage.
set -eu
LC_ALL=C
export LC_ALL

url=${IPPOOL_URL:-http://127.0.0.1:8080}
seconds=${IPPOOL_SECONDS:-15}
host=${IPPOOL_HOST:-$(uname -n)}
mac=${IPPOOL_MAC:-}
body=''

fail() {
  printf 'ippool: %s\n' "$1" >&2
  exit "${2:-1}"
}

warn() {
  printf 'ippool: warning: %s\n' "$1" >&2
}

usage() {
  fail 'usage: vm-hook.sh start|migrate-begin|migrate-end VM_ID [HOSTNAME] | vm-hook.sh stop|destroy VM_ID [IP]' 2
}

# Warns about defaults that are probably not what the user wants.
check_defaults() {
  if [ -z "${IPPOOL_URL:-}" ] && [ "${IPPOOL_SERVER:-$url}" != "$url" ]; then
    warn "this script ignores IPPOOL_SERVER, and uses $url: set IPPOOL_URL to choose the service"
  fi
  case ${url#*://}/ in 127.* | localhost[:/]* | '[::1]'*) return ;; esac
  case ${IPPOOL_HOST:-}:$host in
    :localhost | :localhost.*) warn "hosts that share the name $host can release each other's addresses: set IPPOOL_HOST to a unique name" ;;
  esac
}

# request METHOD PATH [BODY]: sets $status and $body, and prints the server's warnings. Every request can safely be repeated, so a
# lost response is no reason to fail. curl waits 1, 2, 4 … seconds between attempts, or as long as Retry-After says.
request() {
  method=$1 path=$2
  shift 2
  [ $# -eq 0 ] || set -- --header 'Content-Type: application/json' --data-binary "$1"
  [ -z "${IPPOOL_CACERT:-}" ] || set -- --cacert "$IPPOOL_CACERT" "$@"
  # --disable and --noproxy: ignore .curlrc and proxies, because the request stays on this host.
  # --header @-: the token is on stdin, because every user of this host can read the arguments of curl.
  # --path-as-is: without it, curl would turn release/.. into another route.
  headers=$(printf %s "${IPPOOL_TOKEN:+Authorization: Bearer $IPPOOL_TOKEN}" | curl --disable --silent --show-error --noproxy '*' --path-as-is --request "$method" \
    --max-time 5 --retry 10 --retry-connrefused --retry-all-errors --retry-max-time "$seconds" \
    --header @- --output "$response" --dump-header - --write-out '%{http_code}' "$@" "${url%/}/api/v1/$path") || fail "no response from $url"
  status=${headers##*[!0-9]} body=$(cat "$response")
  case $headers in
    *[Ww]arning:*) printf '%s\n' "$headers" | sed -n 's/^[Ww]arning: [^"]*"\(.*\)".*/ippool: warning: \1/p' >&2 ;;
  esac
}

# after NAME TEXT: prints the value of the first member NAME in some JSON, without quotes; nothing if there is none. A quote
# inside of a text is escaped, so that no text can look like a member.
after() {
  case $2 in *"\"$1\":"*) ;; *) return 0 ;; esac
  printf '%s\n' "${2#*"\"$1\":"}" |
    sed -e 's/^"\([^"\\]*\(\\.[^"\\]*\)*\)".*/\1/' -e 't text' -e 's/^\([^,}]*\)[,}].*/\1/' -e q \
      -e ':text' -e 's/\\\(.\)/\1/g' -e q
}

refused() {
  reason=$(after error "$body")
  fail "${reason:-status $status from $url}"
}

# printable NAME TEXT: fails if a text contains anything that JSON or a URL would need to escape in another way than below.
printable() {
  case $2 in *[!!-~]*) ;; *) return 0 ;; esac
  case $2 in
    *' '*) fault='a space' ;;
    *"$(printf '\r')"*) fault='a carriage return' ;;
    *) fault='a control character or non-ASCII character' ;;
  esac
  # sed's l command escapes unprintable characters, ends each line with $, and folds long lines with a backslash.
  shown=$(printf '%s\n' "$2" | sed -n l | sed -e '$s/\$$//' -e t -e 's/\\$//' -e t -e 's/\$$/\\n/' | tr -d '\n')
  fail "$1 is invalid: \"$shown\" contains $fault; it must consist of printable ASCII characters without spaces"
}

json() {
  printf '%s' "$1" | sed 's/[\\"]/\\&/g'
}

# Percent-encodes everything but letters, digits, and -._~
encoded() {
  rest=$1
  while [ -n "$rest" ]; do
    next=${rest#?}
    char=${rest%"$next"}
    case $char in [A-Za-z0-9._~-]) printf %s "$char" ;; *) printf '%%%02X' "'$char" ;; esac
    rest=$next
  done
}

# Prints the nearest valid host name: `My VM_1` becomes My-VM-1. Nothing is left of a name without letters and digits.
hostname_of() {
  printf '%s' "$1" | tr -c 'A-Za-z0-9.-' '-' |
    sed -e 's/\([^.]\{63\}\)[^.]*/\1/g' -e 's/^\(.\{253\}\).*/\1/' -e 's/-*\.[.-]*/./g' -e 's/^[.-]*//' -e 's/[.-]*$//'
}

# allocate VM_ID HOSTNAME MIGRATING [MAC…]: an address for each NIC in each of its networks, or none at all. MIGRATING is
# true, false, or empty.
allocate() {
  printable VM_ID "$1"
  printable IPPOOL_HOST "$host"
  printable IPPOOL_NIC "${IPPOOL_NIC:-}"
  printable IPPOOL_MAC "$mac"
  name=$(hostname_of "$2")
  vm="\"vm_id\":\"$(json "$1")\",\"host\":\"$(json "$host")\"${3:+,\"migrating\":$3}${name:+,\"hostname\":\"$name\"}"
  shift 3
  [ $# -gt 0 ] || set -- "$mac"
  nic=${IPPOOL_NIC:-} number=1 requests=''
  for address; do
    eval "networks=\${IPPOOL_NETWORK_$number-\${IPPOOL_NETWORK:-default}}"
    while [ -n "$networks" ]; do
      requests="$requests${requests:+,}{\"network\":\"$(json "${networks%%,*}")\",$vm${nic:+,\"nic\":\"$(json "$nic")\"}${address:+,\"mac\":\"$(json "$address")\"}}"
      case $networks in *,*) networks=${networks#*,} ;; *) networks='' ;; esac
    done
    shift
    nic=${1:-} number=$((number + 1))
  done
  [ -n "$requests" ] || return 0
  request POST allocations/bulk "{\"atomic\":true,\"requests\":[$requests]}"
  case $status in 200 | 201) ;; *) refused ;; esac
}

# Prints the variables of each allocation in $body, all of them or nothing.
variables() {
  output='' suffix='' count=1 rest=$body
  while :; do
    case $rest in *'"network_id":'*) rest=${rest#*'"network_id":'} ;; *) break ;; esac
    one=${rest%%'"network_id":'*}
    ip=$(after ip "$one") gateway=$(after gateway "$one") length=$(after prefix_length "$one") network=$(after network "$one")
    [ "$gateway" != null ] || gateway=''
    case $ip$gateway$network in *[!0-9A-Fa-f.:/]*) ip='' ;; esac
    case $length in '' | *[!0-9]*) ip='' ;; esac
    if [ -z "$ip" ] || [ -z "$network" ]; then break; fi
    output="${output}IP$suffix='$ip'
GATEWAY$suffix='$gateway'
PREFIX_LENGTH$suffix=$length
NETWORK$suffix='$network'
"
    if [ "$mac" = auto ]; then
      output="${output}MAC$suffix='$(after mac "$one" | tr -cd '0-9a-f:')'
"
    fi
    fixed=$(after fixed_mac "${one%%'"description":'*}" | tr -cd '0-9a-f:') # labels come later, and may have any name
    [ -z "$fixed" ] || output="${output}FIXED_MAC$suffix='$fixed'
"
    count=$((count + 1)) suffix=_$((count))
  done
  [ -n "$output" ] || fail "the response from $url is not from ippool"
  printf %s "$output"
}

# release VM_ID IP
release() {
  printable VM_ID "$1"
  request DELETE "ip/release/$(encoded "$1")?network=*&host=$(encoded "$host")${2:+&ip=$(encoded "$2")}"
  case $status in
    200) return ;;
    404) [ "$(after code "$body")" != allocation_not_found ] || return 0 ;; # already released, or never allocated
    409) # the VM has a newer address, or runs on another host: this call must not release it
      case $(after code "$body") in
        address_mismatch)
          warn "$(after error "$body"). To release the VM's current address, repeat this call without the IP."
          return
          ;;
        host_mismatch)
          warn "$(after error "$body"). That is normal after a migration. If both names mean this host, set IPPOOL_HOST to $(after host "$body") and repeat this call."
          return
          ;;
      esac
      ;;
  esac
  refused
}

# libvirt OPERATION NAME: the XML of the domain is on stdin. https://libvirt.org/hooks.html
libvirt() {
  domain=$(tr '<' '\n') # one element per line
  uuid=$(printf '%s\n' "$domain" | sed -n 's/^uuid>\([0-9A-Fa-f-]*\)$/\1/p' | sed 1q)
  [ -n "$uuid" ] || fail "the definition of $2 has no UUID"
  macs=${mac:-$(printf '%s\n' "$domain" | sed -n "s/^mac address=['\"]\([0-9A-Fa-f:]*\)['\"].*/\1/p")}
  # shellcheck disable=SC2086 # $macs is a list of words
  case $1 in
    prepare) allocate "$uuid" "$2" '' $macs ;;
    migrate) allocate "$uuid" "$2" true $macs ;; # libvirt would take any output for a new definition of the domain
    release) [ "${IPPOOL_RELEASE:-stop}" != stop ] || release "$uuid" '' ;;
  esac
}

case $seconds in '' | 0* | *[!0-9]*) fail "IPPOOL_SECONDS is $seconds: it must be a positive number of seconds" 2 ;; esac
case ${IPPOOL_RELEASE:-destroy} in destroy | stop | never) ;; *) fail "IPPOOL_RELEASE is $IPPOOL_RELEASE: it must be destroy, stop, or never" 2 ;; esac
case $# in 2 | 3 | 4) ;; *) usage ;; esac
[ -n "$2" ] || usage
check_defaults
response=$(mktemp)
trap 'rm -f "$response"' EXIT
trap 'exit 1' HUP INT TERM
if [ $# -eq 4 ]; then
  case $3 in begin | end) libvirt "$2" "$1" ;; *) usage ;; esac
  exit
fi
case $1 in
  start) allocate "$2" "${3:-}" '' && variables ;;
  migrate-begin) allocate "$2" "${3:-}" true && variables ;;
  migrate-end) allocate "$2" "${3:-}" false && variables ;;
  stop) [ "${IPPOOL_RELEASE:-destroy}" != stop ] || release "$2" "${3:-}" ;;
  destroy) [ "${IPPOOL_RELEASE:-destroy}" = never ] || release "$2" "${3:-}" ;;
  *) usage ;;
esac
