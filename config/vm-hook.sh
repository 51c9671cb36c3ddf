#!/bin/sh
# Allocates an address when a VM starts, keeps it while the VM is stopped, and releases it when the VM is destroyed. Call it
# from a lifecycle hook of your hypervisor, with an id that is never reused, such as the UUID of the VM:
#
#   vm-hook.sh start VM_ID [HOSTNAME]   prints IP, GATEWAY, PREFIX_LENGTH, NETWORK, and any FIXED_MAC that the NIC must have, for eval:
#                                       settings=$(vm-hook.sh start "$uuid") || exit 1; eval "$settings"
#   vm-hook.sh stop VM_ID [IP]          keeps the address, unless IPPOOL_RELEASE is stop
#   vm-hook.sh destroy VM_ID [IP]       releases the VM's addresses, if any. With its IP, a late call cannot release a newer one.
#   vm-hook.sh migrate-begin VM_ID      on the target of a live migration, before the VM starts: the source can then release nothing
#   vm-hook.sh migrate-end VM_ID        on the target, if the source does not call `stop` or `destroy`
#   vm-hook.sh offer                    offers all saved responses, even if there are none, so that a server with --wait-for
#                                       hears this host. Run it from a timer, with the user and the variables of the other calls.
#
# libvirt: install this file as /etc/libvirt/hooks/qemu. Each interface of a domain gets an address, under the domain's UUID.
# libvirt never says that a VM is destroyed, so there the default of IPPOOL_RELEASE is stop.
#
# The hook saves each response until the VM's release or the host's reboot, and offers all of them to ippool before it allocates.
# ippool takes back the addresses that it has lost, and answers with warnings about the others, and with the responses to delete.
#
# IPPOOL_URL         URL of ippool, default http://127.0.0.1:8080
# IPPOOL_CACERT      PEM file with the authority of an https URL; default: those of the system
# IPPOOL_TOKEN       secret of a token, if ippool requires one; the role allocator suffices
# IPPOOL_SECONDS     how long to retry while ippool restarts or its pool is exhausted; default 15
# IPPOOL_RELEASE     when to release: destroy (default), stop, or never
# IPPOOL_VM_NETWORK  networks by id, name, or CIDR; default: default. With two, as in v4,v6, `start` also prints IP_2, GATEWAY_2, and so on.
# IPPOOL_NETWORK_2, IPPOOL_NETWORK_3 …  the same for later interfaces of a libvirt domain; default IPPOOL_VM_NETWORK; empty for none
# IPPOOL_NIC         name of the NIC, if the VM has several
# IPPOOL_MAC         MAC address of the NIC; auto derives one from the address, which `start` prints as MAC
# IPPOOL_HYPERVISOR  name of this hypervisor, default its host name. It must be unique.
# IPPOOL_RUN_DIR     folder for the saved responses; default /run/ippool-vm-hook if /run is writable, else /dev/shm/ippool-vm-hook-UID
#
# Requires curl 7.71 or later. Exit codes: 0 success, 1 ippool refused or is unreachable, or `offer` failed, 2 invalid usage.

# Processes are most of a call's cost, so a builtin or a `case` takes the place of a program wherever the usual input allows it.
set -eu
export LC_ALL=C

url=${IPPOOL_URL:-http://127.0.0.1:8080}
seconds=${IPPOOL_SECONDS:-15}
# IPPOOL_HOST and IPPOOL_NETWORK are older names, which the server reads with other meanings.
default_networks=${IPPOOL_VM_NETWORK:-${IPPOOL_NETWORK:-default}}
hypervisor=${IPPOOL_HYPERVISOR:-${IPPOOL_HOST:-}}
if [ -z "$hypervisor" ]; then
  read -r hypervisor 2>/dev/null </proc/sys/kernel/hostname || hypervisor=$(uname -n)
fi
wanted_mac=${IPPOOL_MAC:-}
release_on=${IPPOOL_RELEASE:-destroy}
answer='' # the body of the response to the offer
backoff=1
has_waited=''
unusable='' # why the hook cannot use its folder
folder_header='' # tells ippool which folder this call uses
key=''      # the VM's part of a file name
own_file='' # the one temporary file of this process, which it removes when it ends
cr=$(printf '\r')
lf='
'

fail() {
  printf 'ippool: %s\n' "$1" >&2
  exit "${2:-1}"
}

warn() {
  printf 'ippool: warning: %s\n' "$1" >&2
}

usage() {
  fail 'usage: vm-hook.sh start|migrate-begin|migrate-end VM_ID [HOSTNAME] | vm-hook.sh stop|destroy VM_ID [IP] | vm-hook.sh offer' 2
}

# Warns about defaults that are probably not what the user wants.
check_defaults() {
  if [ -z "${IPPOOL_URL:-}" ] && [ "${IPPOOL_SERVER:-$url}" != "$url" ]; then
    warn "this script ignores IPPOOL_SERVER, and uses $url: set IPPOOL_URL to choose the service"
  fi
  case ${url#*://}/ in 127.* | localhost[:/]* | '[::1]'*) return ;; esac
  case ${IPPOOL_HYPERVISOR:-}${IPPOOL_HOST:-}:$hypervisor in
    :localhost | :localhost.*) warn "hosts that share the name $hypervisor can release each other's addresses: set IPPOOL_HYPERVISOR to a unique name" ;;
  esac
}

# send SECONDS METHOD PATH [BODY]: makes one attempt, and sets $status, $headers, and $body. Without a response, $status is empty,
# and $curl_code tells why.
send() {
  limit=$1 method=$2 path=$3
  shift 3
  [ $# -eq 0 ] || set -- --header 'Content-Type: application/json' --data-binary "$1"
  [ -z "$folder_header" ] || set -- --header "$folder_header" "$@"
  [ -z "${IPPOOL_CACERT:-}" ] || set -- --cacert "$IPPOOL_CACERT" "$@"
  # --disable and --noproxy: ignore .curlrc and proxies, because the request stays on this host.
  # --path-as-is: without it, curl would turn release/.. into another route.
  # --header Expect: prevents an interim response, whose headers would come first.
  set -- --disable --silent --show-error --noproxy '*' --path-as-is --include --header Expect: \
    --request "$method" --max-time "$limit" "$@" "${url%/}/api/v1/$path"
  curl_code=0
  if [ -z "${IPPOOL_TOKEN:-}" ]; then
    reply=$(curl "$@") || curl_code=$? reply=''
  else # the token is on stdin, because every user of this host can read the arguments of curl
    reply=$(printf %s "Authorization: Bearer $IPPOOL_TOKEN" | curl "$@" --header @-) || curl_code=$? reply=''
  fi

  headers=${reply%%"$cr$lf$cr$lf"*}
  body=${reply#*"$cr$lf$cr$lf"}
  status=${headers#* }
  status=${status%%[!0-9]*}
}

# Whether a repetition of the last request may succeed. Every request of this script can safely be repeated.
failed_temporarily() {
  case $status in '' | 408 | 429 | 500 | 502 | 503 | 504) ;; *) return 1 ;; esac
}

start_clock() {
  deadline=$(($(date +%s) + seconds))
}

seconds_left() {
  echo $((deadline - $(date +%s)))
}

# Waits 1, 2, 4 … seconds, or as long as Retry-After says, but at most 5, and not beyond the deadline. Fails at once if the deadline
# has passed, or if the first failure has a Retry-After of more than IPPOOL_SECONDS.
wait_to_retry() {
  left=$(seconds_left)
  [ "$left" -gt 0 ] || return 1
  pause=$(printf '%s\n' "$headers" | sed -n 's/^[Rr]etry-[Aa]fter: *\([1-9][0-9]*\).*/\1/p' | sed 1q)
  [ -n "$has_waited" ] || [ "${pause:-0}" -le "$seconds" ] || return 1
  has_waited=true

  # Only the pauses that the server has not chosen grow.
  if [ -z "$pause" ]; then
    pause=$backoff
    [ "$backoff" -ge 5 ] || backoff=$((backoff * 2))
  fi
  [ "$pause" -le 5 ] || pause=5
  sleep $((pause < left ? pause : left))
}

# Fails if the last request got no response, and otherwise prints the server's warnings.
check_response() {
  case $curl_code in
    60 | 77) # an untrusted certificate, or an unreadable CA file
      fail "cannot verify the certificate of $url: set IPPOOL_CACERT to a readable file with its CA certificate, and check its host names and expiry"
      ;;
  esac
  [ -n "$status" ] || fail "no response from $url"
  case $headers in
    *[Ww]arning:*) printf '%s\n' "$headers" | sed -n 's/^[Ww]arning: [^"]*"\(.*\)".*/ippool: warning: \1/p' >&2 ;;
  esac
}

# member NAME JSON: prints the value of the first member with that name, without quotes; nothing if there is none. A quote
# inside of a text is escaped, so that no text can look like a member.
member() {
  case $2 in *"\"$1\":"*) ;; *) return 0 ;; esac
  value=${2#*"\"$1\":"}
  case $value in
    \"*\\*) printf '%s\n' "$value" | sed -e 's/^"\([^"\\]*\(\\.[^"\\]*\)*\)".*/\1/' -e 's/\\\(.\)/\1/g' -e q ;; # a text that may have escapes
    \"*) value=${value#\"} && printf %s "${value%%\"*}" ;; # a plain text
    *) printf %s "${value%%[,\}]*}" ;; # a number or null
  esac
}

# contains TEXT [FILE…]: searches the responses in some files, or on stdin. It skips labels, which may have the name of a member.
contains() {
  wanted=$1
  shift
  sed -E 's/"labels":\{("([^"\\]|\\.)*"[:,]?)*\}//g' "$@" 2>/dev/null | grep -F "$wanted" >/dev/null
}

# has_items NAME: whether that array of $answer has any.
has_items() {
  case $answer in *"\"$1\":[{"*) ;; *) return 1 ;; esac
}

# items NAME: cuts an array of flat objects out of $answer, and prints one on each line. The shell would be slow with a long answer.
items() {
  has_items "$1" || return 0
  printf '%s\n' "$answer" | sed -e "s/.*\"$1\":\[//" -e 's/}],".*/}/' -e "s/},{\"/}\\$lf{\"/g"
}

refused() {
  print_warnings
  reason=$(member error "$body")
  fail "${reason:-status $status from $url}"
}

# printable NAME TEXT: fails if a text contains anything that JSON or a URL would need to escape in another way than below.
printable() {
  case $2 in *[!!-~]*) ;; *) return 0 ;; esac
  case $2 in
    *' '*) fault='a space' ;;
    *"$cr"*) fault='a carriage return' ;;
    *) fault='a control character or non-ASCII character' ;;
  esac
  # sed's l command escapes unprintable characters, ends each line with $, and folds long lines with a backslash.
  shown=$(printf '%s\n' "$2" | sed -n l | sed -e '$s/\$$//' -e t -e 's/\\$//' -e t -e 's/\$$/\\n/' | tr -d '\n')
  fail "$1 is invalid: \"$shown\" contains $fault; it must consist of printable ASCII characters without spaces"
}

check_host() {
  [ -n "${IPPOOL_HYPERVISOR:-}" ] || printable IPPOOL_HOST "${IPPOOL_HOST:-}"
  printable IPPOOL_HYPERVISOR "$hypervisor"
}

# Prints a text as it stands between the quotes of JSON.
json() {
  case $1 in
    *[\\\"]*) printf %s "$1" | sed 's/[\\"]/\\&/g' ;;
    *) printf %s "$1" ;;
  esac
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

# Whether a name is a single valid label of a host name, such as web-1.
is_dns_label() {
  case $1 in -* | *- | *[!A-Za-z0-9-]*) return 1 ;; esac
  [ ${#1} -le 63 ]
}

# Prints the nearest valid host name: `My VM_1` becomes My-VM-1. Nothing is left of a name without letters and digits.
hostname_of() {
  printf '%s' "$1" | tr -c 'A-Za-z0-9.-' '-' |
    sed -e 's/\([^.]\{63\}\)[^.]*/\1/g' -e 's/^\(.\{253\}\).*/\1/' -e 's/-*\.[.-]*/./g' -e 's/^[.-]*//' -e 's/[.-]*$//'
}

is_uuid() {
  case $1 in *[!0-9A-Fa-f-]*) return 1 ;; esac
  case $1 in ????????-????-????-????-????????????) ;; *) return 1 ;; esac
}

# The files in IPPOOL_RUN_DIR. Later releases must read them too: see test/compatibility/hook.
#
#   HOST@BOOT_ID/URL/VM_ID,NICS.json   a response, on one line. NICS is a checksum of the requested NICs and networks.
#   HOST@BOOT_ID/VM_ID,PID.release     a marker that exists while that process releases the VM's addresses
#   HOST@BOOT_ID/VM_ID,PID.offer       that process's scratch file: its offer, which can be too long for an argument, then its response
#   HOST@BOOT_ID/PID.offer             the scratch file of the command `offer`
# HOST and URL are percent-encoded. The URL keeps the addresses of one service from being offered to another.

find_default_folder() {
  if [ -w /run ]; then default_folder=/run/ippool-vm-hook; else default_folder=/dev/shm/ippool-vm-hook-$(id -u); fi
}

# Sets $host_folder and $service_folder, and creates them. If the hook cannot use them, it sets $unusable to the reason, and fails.
open_folders() {
  [ -n "${IPPOOL_RUN_DIR:-}" ] || find_default_folder
  base=${IPPOOL_RUN_DIR:-$default_folder}
  read -r boot_id 2>/dev/null </proc/sys/kernel/random/boot_id || boot_id=''
  host_folder=$base/$(encoded "$hypervisor")@$boot_id
  service_folder=$host_folder/$(encoded "${url%/}")
  for folder in "$base" "$host_folder" "$service_folder"; do
    [ -d "$folder" ] || mkdir -p "$folder" 2>/dev/null || true
    # Another user could choose what the hook offers.
    # shellcheck disable=SC3067 # dash, bash, and BusyBox have -O
    if [ -L "$folder" ]; then
      unusable="$folder is a symbolic link"
    elif [ ! -d "$folder" ]; then
      unusable="cannot create the folder $folder"
    elif [ ! -O "$folder" ]; then
      unusable="$folder belongs to another user"
    fi
    [ -z "$unusable" ] || break
  done

  name_folder
  [ -z "$unusable" ]
}

# With --wait-for, `ippool status` warns if the timer reads another folder than the starts. A header tells it, because earlier servers
# refuse unknown members. A bind mount gives one folder two paths, so the header has the inode too, which Linux shows since 5.14.
name_folder() {
  inode=${unusable:+unusable}
  [ -n "$inode" ] || while read -r field value; do
    [ "$field" != ino: ] || inode=$value
  done 2>/dev/null 3<"$host_folder" </proc/self/fdinfo/3 || true

  case $host_folder in /*) named=$host_folder ;; *) named=$PWD/$host_folder ;; esac
  case $named in *[[:cntrl:]]*) ;; *) folder_header="X-Hook-Folder: $named:$inode" ;; esac
}

# find_vm_files VM_ID: opens the folders, and sets $key. If the hook cannot keep files, $key stays empty, and the functions below do nothing.
find_vm_files() {
  case $1 in .* | *[/,]*) return 0 ;; esac # ippool refuses such an ID
  open_folders || return 0

  key=$1
  if is_uuid "$key"; then # ippool ignores the case of a UUID
    case $key in *[A-F]*) key=$(printf %s "$key" | tr A-F a-f) ;; esac
  fi
}

# save_response NICS: also prints the offer's warnings, which depend on the file that the response replaces.
save_response() {
  [ -n "$key" ] || return 0
  checksum=$(printf %s "$1" | cksum 2>/dev/null) ||
    checksum=$(printf %s "$1" | md5sum 2>/dev/null) || true # Debian's BusyBox has no cksum
  file=$service_folder/$key,${checksum%%[!0-9a-f]*}.json
  print_warnings "$file"
  { printf '%s\n' "$body" >"$own_file" && mv -f "$own_file" "$file"; } 2>/dev/null ||
    warn "cannot save $file, so this address cannot come back after a loss: make that folder and its parent writable, or make room in them"
}

# forget_responses [IP]: removes the VM's responses. A late call, with an IP that none of them has, removes nothing.
forget_responses() {
  [ -n "$key" ] || return 0
  [ -z "${1:-}" ] || contains "\"ip\":\"$1\"" "$host_folder"/*/"$key",*.json || return 0
  rm -f "$host_folder"/*/"$key",*.json 2>/dev/null || true
}

# print_offer [MEMBER]: prints the body of an offer, with each response on a line. A whole response ends with ]}. sed leaves out a
# truncated one, and goes on if a release has just removed a file.
print_offer() (
  CDPATH='' cd "$service_folder" || exit
  printf '{"host":"%s",%s"allocations":[' "$(json "$hypervisor")" "${1:+$1,}"
  sed -n 's/]}$/&,/p' ./*.json || true
  printf 'null]}'
)

# Offers the saved responses to ippool. Fails only if another attempt may succeed: a refusal must not stop a start.
offer_before_start() {
  [ -n "$key" ] || return 0
  set -- "$service_folder"/*.json
  [ $# -gt 1 ] || [ -e "$1" ] || return 0

  if ! print_offer 2>/dev/null >"$own_file"; then
    warn "cannot write $own_file, so lost addresses stay lost: make room in its folder"
    return 0
  fi

  # The offer gets 2 to 5 seconds, so that near the deadline one that hangs leaves time for the allocation.
  left=$(seconds_left)
  [ "$left" -ge 2 ] || left=2
  send $((left < 5 ? left : 5)) POST reconcile/offer "@$own_file"
  if [ "$status" = 200 ]; then
    answer=$body
    forget_ended
    check_own_address
  fi
  [ "$status" = 500 ] || ! failed_temporarily # the same offer would get the same internal error
}

# Removes up to 200 responses that have ended, so that a start stays quick. A file with another time is from a later start.
forget_ended() {
  has_items ended || return 0
  items ended | sed -n 1,200p | while read -r item; do
    vm_id=$(member vm_id "$item")
    allocated_at=$(member allocated_at "$item")
    for file in "$service_folder/$vm_id",*.json; do
      if contains "\"allocated_at\":\"$allocated_at\"" "$file"; then rm -f "$file" || true; fi
    done
  done
}

# After a restore, ippool may record an address for this VM that another VM has got since. If stopping releases, a stopped VM has
# no file, so the other VM runs or has crashed, and this one must not start. A migrating VM already runs; libvirt's second call
# for it does not say so, but the response to the first does.
check_own_address() {
  case $answer in *"\"owner\":\"$key\""*) ;; *) return 0 ;; esac
  if ! has_items messages; then # a server of release 0.8.0 names the conflict, but sends no messages
    problem=$(member problem "${answer#*"\"owner\":\"$key\""}")
    warn "$problem. If both VMs run, stop $key, release that address, and start $key again."
  elif [ "$release_on" = stop ] && [ -z "$migrating" ] && ! contains '"migrating_to":"' "$service_folder/$key",*.json; then
    items messages | grep -F "\"owner\":\"$key\"" | while read -r item; do warn "$(member text "$item")"; done
    fail "$key must not start, because its address is saved for a VM that runs or has crashed: follow the warning above, and try again"
  fi
}

# print_warnings [FILE]: prints the offer's warnings. Their remedies need the saved response, so an address in FILE, which $body
# is about to replace, gets a different warning, or none if $body has that address too.
print_warnings() {
  has_items messages || return 0
  items messages | while read -r item; do
    ip=$(member ip "$item")
    vm_id=$(member vm_id "$item")
    if [ "$vm_id" != "$key" ] || ! contains "\"ip\":\"$ip\"" "${1:-/dev/null}"; then
      warn "$(member text "$item")"
    elif ! printf %s "$body" | contains "\"ip\":\"$ip\""; then
      warn "$key has lost $ip, which another VM may have or get. If its guest runs, restart it with the address from this call."
    fi
  done
}

# A release that is still retrying would free the address that this start gets, so wait until its process has ended. At the
# deadline, remove its marker, which tells it to make no further attempt.
wait_for_releases() {
  [ -n "$key" ] || return 0
  for file in "$host_folder/$key",*.release; do
    [ -e "$file" ] || continue
    pid=${file##*,}
    while [ -e "$file" ] && kill -0 "${pid%.release}" 2>/dev/null && [ "$(seconds_left)" -gt 0 ]; do sleep 1; done
    rm -f "$file" 2>/dev/null || true
  done
}

# allocate VM_ID HOSTNAME MIGRATING [MAC…]: an address for each NIC in each of its networks, or none at all. MIGRATING is
# true, false, or empty.
allocate() {
  id=$1 hostname=$2 migrating=$3
  shift 3
  [ $# -gt 0 ] || set -- "$wanted_mac"

  printable VM_ID "$id"
  check_host
  printable IPPOOL_NIC "${IPPOOL_NIC:-}"
  printable IPPOOL_MAC "$wanted_mac"
  is_dns_label "$hostname" || hostname=$(hostname_of "$hostname")

  start_clock
  find_vm_files "$id"
  own_file=${key:+$host_folder/$key,$$.offer}
  if [ -n "$unusable" ] && [ -n "${IPPOOL_RUN_DIR:-}" ]; then
    warn "$unusable, so this address is not saved and cannot come back after a loss: run this as the folder's owner, or set IPPOOL_RUN_DIR to a real folder that this user owns"
  fi

  make_requests "$@"
  [ -n "$requests" ] || return 0

  wait_for_releases
  offer_and_allocate "{\"atomic\":true,\"requests\":[$requests]}"
  case $status in 200 | 201) ;; *) refused ;; esac
  case $body in *'"allocation":{'*) ;; *) not_from_ippool ;; esac
  save_response "$nics"
}

# make_requests MAC…: sets $requests to a JSON object for each NIC and network, and $nics to a text that identifies this choice.
make_requests() {
  vm="\"vm_id\":\"$(json "$id")\",\"host\":\"$(json "$hypervisor")\""
  [ -z "$migrating" ] || vm="$vm,\"migrating\":$migrating"
  [ -z "$hostname" ] || vm="$vm,\"hostname\":\"$hostname\""

  requests=''
  nics=''
  number=1
  for mac; do
    # Later NICs are named after their MACs.
    if [ "$number" -eq 1 ]; then nic=${IPPOOL_NIC:-}; else nic=$mac; fi
    interface=''
    [ -z "$nic" ] || interface=",\"nic\":\"$(json "$nic")\""
    [ -z "$mac" ] || interface="$interface,\"mac\":\"$(json "$mac")\""

    networks=$default_networks
    eval "networks=\${IPPOOL_NETWORK_$number-\$networks}"
    nics="$nics $nic=$networks"
    while [ -n "$networks" ]; do
      requests="$requests${requests:+,}{\"network\":\"$(json "${networks%%,*}")\",$vm$interface}"
      case $networks in *,*) networks=${networks#*,} ;; *) networks='' ;; esac
    done
    number=$((number + 1))
  done
}

# offer_and_allocate BODY: a retry repeats the offer too, because ippool may have come back without its data.
offer_and_allocate() {
  while :; do
    is_offered=true
    allowed=5
    if ! offer_before_start; then
      if wait_to_retry; then continue; fi
      is_offered=false
      [ -n "$status" ] || allowed=3 # an offer that hangs has used up the rest of this attempt's time
    fi
    send "$allowed" POST allocations/bulk "$1"
    if ! failed_temporarily || ! wait_to_retry; then break; fi
  done

  check_response
  case $is_offered:$status in
    false:20?) warn "$url did not take the saved responses in time: if it has just lost data, another VM may have this VM's address" ;;
  esac
}

not_from_ippool() {
  fail "the response from $url is not from ippool: check IPPOOL_URL, and which program listens there"
}

# Whether a text has only the characters of an IP address or a CIDR.
is_address() {
  case $1 in '' | *[!0-9A-Fa-f.:/]*) return 1 ;; esac
}

# Prints the variables of each allocation in $body, all of them or nothing.
variables() {
  output=''
  suffix=''
  count=1
  rest=$body
  while :; do
    case $rest in *'"allocation":{'*) rest=${rest#*'"allocation":{'} ;; *) break ;; esac
    one=${rest%%'"allocation":{'*}
    one=${one%%'"labels":{'*} # a label may have the name of a member, and those below all come before the labels
    ip=$(member ip "$one")
    gateway=$(member gateway "$one")
    length=$(member prefix_length "$one")
    network=$(member network "$one")
    fixed_mac=$(member fixed_mac "$one")
    [ "$gateway" != null ] || gateway=''

    # The caller passes the output to eval, so it may contain only addresses and numbers.
    case $length in '' | *[!0-9]*) not_from_ippool ;; esac
    is_address "$ip" || not_from_ippool
    is_address "$network" || not_from_ippool
    [ -z "$gateway" ] || is_address "$gateway" || not_from_ippool

    output="${output}IP$suffix='$ip'${lf}GATEWAY$suffix='$gateway'$lf"
    output="${output}PREFIX_LENGTH$suffix=$length${lf}NETWORK$suffix='$network'$lf"
    [ "$wanted_mac" != auto ] || output="${output}MAC$suffix='$(member mac "$one" | tr -cd '0-9a-f:')'$lf"
    case $fixed_mac in '' | *[!0-9a-f:]*) ;; *) output="${output}FIXED_MAC$suffix='$fixed_mac'$lf" ;; esac
    count=$((count + 1))
    suffix=_$count
  done
  printf %s "$output"
}

# release VM_ID IP
release() {
  printable VM_ID "$1"
  start_clock
  find_vm_files "$1"
  own_file=${key:+$host_folder/$key,$$.release}
  true 2>/dev/null >"$own_file" || own_file=''
  forget_responses "$2" # first, or a hook that is killed after the release would leave them to be offered

  while :; do
    send 5 DELETE "ip/release/$(encoded "$1")?network=*&host=$(encoded "$hypervisor")${2:+&ip=$(encoded "$2")}"
    if ! failed_temporarily || ! wait_to_retry; then break; fi
    if [ -n "$own_file" ] && [ ! -e "$own_file" ]; then
      warn "$1 is starting again, so it keeps its addresses"
      return
    fi
  done

  check_response
  reason=$(member error "$body")
  case $status:$(member code "$body") in
    200:*)
      case $body in *'"released":['*) ;; *) not_from_ippool ;; esac
      forget_responses # the VM may have got this IP after its last start
      ;;
    404:allocation_not_found) ;; # already released, or never allocated
    409:address_mismatch) warn "$reason. If the VM has not started again, release its current address with a call without an IP." ;;
    409:host_mismatch)
      warn "$reason. That is normal after a migration. If both names mean this host, set IPPOOL_HYPERVISOR to $(member host "$body") and repeat this call."
      ;;
    *) refused ;;
  esac
}

# The command `offer`. Unlike a start, it fails unless all is well, because ippool may now give out every address that was not offered.
offer_completely() {
  check_host
  check_expanded
  start_clock
  open_folders || fail "$unusable: run this with the user and the IPPOOL_RUN_DIR that start the VMs. It must be a real folder that this user owns"
  check_saved_files
  # An empty offer counts as complete, so look for signs that the starts use other settings.
  set -- "$service_folder"/*.json
  if [ ! -e "$1" ]; then
    check_other_host_names
    check_default_folder
  fi
  own_file=$host_folder/$$.offer

  offer_until_deadline '"complete":true'
  # A server before release 1.1.0 refuses that member. It waits for no host, so it needs only the responses.
  case $status:$body in 400:*'"field":"complete"'*) offer_until_deadline ;; esac
  check_response
  case $status:$body in
    200:*'"restored":['*) answer=$body ;;
    200:* | 404:* | 405:*) fail "$url takes no offers: check IPPOOL_URL, and that the service is ippool 0.8.0 or later" ;;
    *) refused ;;
  esac

  printf 'Saved responses offered from %s: %d\n' "$service_folder" "$(wc -l <"$own_file")"
  if has_items restored; then printf 'Addresses brought back: %d\n' "$(items restored | wc -l)"; fi
  forget_ended
  print_warnings
  check_offer_taken
}

# cron and systemd expand neither variables nor ~. Such a path is right only if the starts have saved responses under it too.
check_expanded() {
  case ${IPPOOL_RUN_DIR:-} in '~'* | *'$'[A-Za-z_\{]*) ;; *) return 0 ;; esac
  set -- "$IPPOOL_RUN_DIR"/*/*/*.json
  [ -e "$1" ] || fail "nothing was offered, because IPPOOL_RUN_DIR is $IPPOOL_RUN_DIR, which no shell has expanded: write the full path"
}

# Fails if a complete offer would leave out a response that may be from this service.
check_saved_files() {
  for file in "$host_folder"/*/*.json; do
    [ -e "$file" ] || continue
    folder=${file%/*}
    if [ "$folder" != "$service_folder" ]; then
      fail "nothing was offered, because $folder has responses from another URL than $url.
If the service has moved, take them over. In $host_folder, run:
  cp -pu ${folder##*/}/*.json ${service_folder##*/}/ && rm -r ${folder##*/}
If this host uses two services, give each its own IPPOOL_RUN_DIR, and move that folder into ${host_folder##*/}/ in the other service's IPPOOL_RUN_DIR."
    fi
    [ -r "$file" ] || [ ! -e "$file" ] || fail "nothing was offered, because this user cannot read $file: change its owner"
  done

  torn=$(grep -sL ']}$' "$service_folder"/*.json | sed 1q)
  [ -z "$torn" ] || fail "nothing was offered, because $torn is incomplete: repeat that VM's start if it runs, or else delete the file"
}

check_other_host_names() {
  set -- "$base"/*@"$boot_id"/"${service_folder##*/}"/*.json
  [ -e "$1" ] || return 0
  fail "nothing was offered, because $hypervisor has no responses, but ${1%/*/*} has some.
Set IPPOOL_HYPERVISOR to the name with which the VMs are started. If several hosts share this folder, give each its own IPPOOL_RUN_DIR."
}

check_default_folder() {
  find_default_folder
  folder=$default_folder${service_folder#"$base"}
  set -- "$folder"/*.json
  # Any user can create the folder in /dev/shm. If it is this call's folder, a start has just saved the first response.
  # shellcheck disable=SC3013,SC3067 # dash, bash, and BusyBox have -O and -ef
  if [ ! -e "$1" ] || [ ! -O "$default_folder" ] || [ "$folder" -ef "$service_folder" ]; then return 0; fi
  fail "nothing was offered, because $base has no responses, but the default folder has some.
If the starts use that folder, set IPPOOL_RUN_DIR to $default_folder. If they no longer do, take the responses over. In $service_folder, run:
  cp -pu $folder/*.json . && rm -r $folder"
}

# offer_until_deadline [MEMBER]: each attempt reads the responses anew.
offer_until_deadline() {
  while :; do
    print_offer "$@" 2>/dev/null >"$own_file" || fail "cannot write $own_file: make that folder writable, or make room in it"
    left=$(seconds_left)
    send $((left > 5 ? left : 5)) POST reconcile/offer "@$own_file"
    if ! failed_temporarily || ! wait_to_retry; then break; fi
  done
}

# Fails if ippool still waits for this host, or if an address has not come back.
check_offer_taken() {
  ending=$(printf '%s\n' "$answer" | sed -n 's/.*\("not_heard":\)/\1/p') # the shell would be slow with a long answer
  not_heard=$(member not_heard "$ending")
  [ -z "$not_heard" ] || fail "$not_heard"

  case $answer in
    *'"messages":[]'*) ;;
    *'"messages":['*) fail 'not every saved address has come back: follow the warnings above, and offer again' ;;
    *'"conflicts":[{'* | *'"not_restored":[{'*) fail "not every saved address has come back: $answer" ;; # 0.8.0 sends no messages
  esac
}

# libvirt OPERATION NAME: the XML of the domain is on stdin. https://libvirt.org/hooks.html
libvirt() {
  release_on=${IPPOOL_RELEASE:-stop}
  case $1 in
    prepare | migrate) ;;
    release) [ "$release_on" = stop ] || return 0 ;;
    *) return 0 ;;
  esac

  domain=$(tr '<' '\n') # one element per line
  uuid=$(printf '%s\n' "$domain" | sed -n 's/^uuid>\([0-9A-Fa-f-]*\)$/\1/p' | sed 1q)
  [ -n "$uuid" ] || fail "the definition of $2 has no UUID"
  macs=${wanted_mac:-$(printf '%s\n' "$domain" | sed -n "s/^mac address=['\"]\([0-9A-Fa-f:]*\)['\"].*/\1/p")}
  # shellcheck disable=SC2086 # $macs is a list of words
  case $1 in
    prepare) allocate "$uuid" "$2" '' $macs ;;
    migrate) allocate "$uuid" "$2" true $macs ;; # libvirt would take any output for a new definition of the domain
    release) release "$uuid" '' ;;
  esac
}

case $seconds in '' | 0* | *[!0-9]*) fail "IPPOOL_SECONDS is $seconds: it must be a positive number of seconds" 2 ;; esac
case $release_on in destroy | stop | never) ;; *) fail "IPPOOL_RELEASE is $IPPOOL_RELEASE: it must be destroy, stop, or never" 2 ;; esac
case $# in
  1) [ "$1" = offer ] || usage ;;
  2 | 3 | 4) [ -n "$2" ] || usage ;;
  *) usage ;;
esac
check_defaults
umask 077
trap '[ ! -e "$own_file" ] || rm -f "$own_file" || true' EXIT
trap 'exit 1' HUP INT TERM
if [ $# -eq 4 ]; then # libvirt passes NAME OPERATION begin|end -
  case $3 in begin | end) libvirt "$2" "$1" ;; *) usage ;; esac
  exit
fi
case $1 in
  start) allocate "$2" "${3:-}" '' && variables ;;
  migrate-begin) allocate "$2" "${3:-}" true && variables ;;
  migrate-end) allocate "$2" "${3:-}" false && variables ;;
  stop) [ "$release_on" != stop ] || release "$2" "${3:-}" ;;
  destroy)
    if [ "$release_on" = never ]; then
      find_vm_files "$2"
      forget_responses "${3:-}"
    else
      release "$2" "${3:-}"
    fi
    ;;
  offer) if [ $# -eq 1 ]; then offer_completely; else usage; fi ;;
  *) usage ;;
esac
