#!/bin/sh
# Runs a VMM, such as Firecracker or QEMU, with a tap and an address from ippool, and releases both when the VM ends.
#
#   vm-run.sh run ID [--bridge BRIDGE] [--user USER] [--keep] [--take-over] -- COMMAND…
#   vm-run.sh reap      cleans up after the VMs of this host that have ended unnoticed; run it at boot and from a timer
#
# Both bring back this host's addresses if ippool has lost them.
#
# --bridge     the tap joins this bridge. Without it, the network must have a subnet for each VM, and the tap gets the gateway.
# --user       this user, by name or number, owns the tap, for a VMM that gives up root before it opens the tap
# --keep       the address stays allocated, for a VM that will resume
# --take-over  start the VM even if its allocation names another host
#
# COMMAND gets VM_TAP, VM_MAC, VM_IP, VM_PREFIX_LENGTH, VM_GATEWAY, VM_MTU, VM_INDEX, and VM_KERNEL_IP (the kernel parameter ip=…).
#
# IPPOOL_URL         URL of ippool, default http://127.0.0.1:8080
# IPPOOL_CACERT      PEM file with the authority of an https URL; default: those of the system
# IPPOOL_TOKEN       secret of a token, if ippool requires one; the role allocator suffices. COMMAND does not get it.
# IPPOOL_SECONDS     how long to retry while ippool restarts or its pool is exhausted; default 15
# IPPOOL_RELEASE     never has the effect of --keep
# IPPOOL_VM_NETWORK  one network by id, name, or CIDR; default: default
# IPPOOL_MAC         MAC address of the guest; the default, auto, derives one from the address
# IPPOOL_HYPERVISOR  name of this hypervisor, default its host name. It must be unique.
# IPPOOL_RUN_DIR     folder for the saved responses, if root owns it; default /var/lib/ippool-vm-run
#
# Requires root, iproute2, flock, and curl 7.71 or later. `run` passes on signals and the exit code of COMMAND, and exits with 125
# if it cannot set up the VM. `reap` exits with 1 if it cannot finish. Invalid usage is 2.

# A VM is alive while its lock is held, or its tap is open. The tap of a dead VM is deleted before its address is released, so a
# wrong guess cuts a guest off, but never lets two guests share an address.
#
# Processes are most of this script's cost, so a builtin or a `case` takes the place of a program wherever the usual input allows it.
set -eu

# An assignment to a variable that the caller has exported would reach COMMAND, so `start` restores these values.
environment=$(
  unset IPPOOL_TOKEN VM_TAP VM_MAC VM_IP VM_PREFIX_LENGTH VM_GATEWAY VM_MTU VM_INDEX VM_KERNEL_IP
  # shellcheck disable=SC3045 # only for bash, where these are read-only
  (export -n PPID) 2>/dev/null && export -n BASHOPTS BASH_VERSINFO EUID PPID SHELLOPTS UID
  export -p
)

url=${IPPOOL_URL:-http://127.0.0.1:8080}
seconds=${IPPOOL_SECONDS:-15}
host=${IPPOOL_HYPERVISOR:-}
if [ -z "$host" ]; then
  read -r host 2>/dev/null </proc/sys/kernel/hostname || host=$(uname -n)
fi
locks=/run/ippool-vm-run
# For each IPv4 address on a bridge, a link BRIDGE-ADDRESS to the name of the last tap that has had it.
last_taps=/var/lib/ippool-vm-run
open_seconds=60   # how long a detached VMM may take to open its tap
reopen_seconds=10 # how long it may close its tap while its guest reboots
read -r boot 2>/dev/null </proc/sys/kernel/random/boot_id || boot=''
failure=1
lf='
'

say() {
  printf 'ippool: %s\n' "$1" >&2
}

warn() {
  say "warning: $1"
}

fail() {
  say "$1"
  exit "${2:-$failure}"
}

usage() {
  [ $# -eq 0 ] || say "$1"
  fail 'usage: vm-run.sh run ID [--bridge BRIDGE] [--user USER] [--keep] [--take-over] -- COMMAND... | vm-run.sh reap' 2
}

# The service

# Warns about defaults that are probably not what the user wants.
check_defaults() {
  if [ -z "${IPPOOL_URL:-}" ] && [ "${IPPOOL_SERVER:-$url}" != "$url" ]; then
    warn "this script ignores IPPOOL_SERVER, and uses $url: set IPPOOL_URL to choose the service"
  fi
  case ${url#*://}/ in 127.* | localhost[:/]* | '[::1]'*) return ;; esac
  case ${IPPOOL_HYPERVISOR:-}:$host in
    :localhost | :localhost.*) warn "hosts that share the name $host can release each other's addresses: set IPPOOL_HYPERVISOR to a unique name" ;;
  esac
}

# request PATH [FLAG…]: makes one attempt, and sets $status and $body. It calls curl as vm-hook.sh does, where the flags are explained.
request() {
  path=$1
  shift
  [ -z "${IPPOOL_CACERT:-}" ] || set -- --cacert "$IPPOOL_CACERT" "$@"
  curl_code=0
  body=$(printf %s "${IPPOOL_TOKEN:+Authorization: Bearer $IPPOOL_TOKEN}" | curl --disable --silent --show-error --noproxy '*' --globoff \
    --max-time 5 --header @- --header Expect: --write-out '\n%{http_code}' "$@" "${url%/}/api/v1/$path") || curl_code=$? body=''
  status=${body##*"$lf"} body=${body%"$lf"*}
  case $curl_code in
    60 | 77)
      fail "cannot verify the certificate of $url: set IPPOOL_CACERT to a readable file with its CA certificate, and check its host names and expiry"
      ;;
  esac
}

# retry COMMAND…: repeats a request every second while it fails temporarily, until IPPOOL_SECONDS have passed.
retry() {
  give_up_at=''
  while :; do
    "$@"
    case $status in '' | 408 | 429 | 500 | 502 | 503 | 504) ;; *) return 0 ;; esac
    now=$(seconds_since_boot)
    [ "$now" -lt "${give_up_at:=$((now + seconds))}" ] || break
    sleep 1
  done
  [ -n "$status" ] || fail "no response from $url"
}

# member NAME JSON: prints the first member NAME, a number or a text without escapes; nothing if it is absent or null.
member() {
  case $2 in *"\"$1\":"*) set -- "${2#*"\"$1\":"}" ;; *) return 0 ;; esac
  case $1 in
    null*) ;;
    \"*) set -- "${1#\"}" && printf %s "${1%%\"*}" ;;
    *) printf %s "${1%%[!0-9]*}" ;;
  esac
}

refused() {
  error=$(printf '%s\n' "$body" | sed -En 's/.*"error":"(([^"\\]|\\.)*)".*/\1/p' | sed -E 's/\\(.)/\1/g')
  fail "${error:-status $status from $url}"
}

# Releases $ip, unless the allocation has changed its address, host, or lifetime meanwhile. Its saved response goes first, so that the
# address cannot come back even if ippool is down now, and returns without its data.
release() {
  fold_id "$id"
  [ -n "$unusable" ] || rm -f "${folder%/*}"/*/"$folded,$ip",*.json || true

  retry request "ip/release/$id" --get --request DELETE --data-urlencode "network=$network_id" --data-urlencode "host=$host" \
    --data-urlencode "ip=$ip" ${lifetime:+--data "if_lifetime=$lifetime"}
  case $status:$(member code "$body") in
    200:*) printf 'Released %s of %s\n' "$ip" "$id" ;;
    404:allocation_not_found | 409:address_mismatch | 409:host_mismatch | 409:lifetime_mismatch) ;;
    *) refused ;;
  esac
}

# The saved responses. Their layout is that of vm-hook.sh. This script does not call it, because it is installed alone.

# BEGIN the folder's protocol. vm-run.sh and the CNI plugin get a copy of this part from vm-hook.sh, by `npm run share`.

# encode TEXT: sets $encoded to the name of a folder, with a leading dot and everything but letters, digits, and -._~ percent-encoded.
encode() {
  encoded='' rest=$1
  case $rest in .*) encoded=%2E rest=${rest#.} ;; esac
  while :; do
    plain=${rest%%[!A-Za-z0-9._~-]*}
    encoded=$encoded$plain rest=${rest#"$plain"}
    case $rest in
      '') return 0 ;;
      :*) encoded=$encoded%3A ;;
      /*) encoded=$encoded%2F ;;
      *) encoded=$encoded$(printf '%%%02X' "'$rest") ;;
    esac
    rest=${rest#?}
  done
}

# Whether the first match of a pattern exists.
exists() {
  [ -e "$1" ]
}

# Whether a folder is this user's. Otherwise, another user could choose what the hook offers.
is_own() {
  # shellcheck disable=SC3067 # dash, bash, and BusyBox have -O
  [ ! -L "$1" ] && [ -d "$1" ] && [ -O "$1" ]
}

# remove PATHS: takes one path on each line.
remove() {
  [ -n "$1" ] || return 0
  set -f
  IFS=$lf
  # shellcheck disable=SC2086 # splits the lines
  rm -f -- $1 2>/dev/null || true
  unset IFS
  set +f
}

# make_folder BASE HOST SERVICE: creates $folder. If that cannot be used, it sets $unusable to the reason.
make_folder() {
  encode "$2"
  folder=$1/$encoded
  encode "$3"
  folder=$folder/$encoded unusable='' wanted='' rounds=0

  for each in "$1" "${folder%/*}" "$folder"; do
    [ -d "$each" ] || (umask 077 && mkdir -p "$each") 2>/dev/null || unusable="cannot create the folder $each"
    is_own "$each" || unusable=${unusable:-"$each is a symbolic link, or belongs to another user"}
    [ -z "$unusable" ] || return 0
  done
}

# Sets $note, and $other to the folder of another service that has responses.
inspect_folder() {
  note='' other=''
  [ -z "$unusable" ] || return 0
  read -r note 2>/dev/null <"$folder/note" || true
  for each in "${folder%/*}"/*; do
    if [ "$each" != "$folder" ] && exists "$each"/*.json; then other=$each; fi
  done
}

# Call it inside the folder. Sets $listing to the names of all files, followed by the contents of those in $wanted.
list_files() {
  IFS=$lf
  set -- ./*
  listing="$*"
  set -f
  # shellcheck disable=SC2086 # splits the lines. grep prints nothing for an empty file, so printf names each one too.
  [ -z "$wanted" ] || listing=$listing$lf$(printf '%s:\n' $wanted && grep -H '' $wanted 2>/dev/null) || true
  set +f
  unset IFS
}

# is_ours NAME: whether the server may have this file written or deleted.
is_ours() {
  case $1 in */*) return 1 ;; *.json | *.pending) [ -z "$unusable" ] ;; *) return 1 ;; esac
}

# save NAME TEXT: leaves a file with that text alone, because a full disk would tear it.
save() {
  is_ours "$1" || return 0
  if read -r saved 2>/dev/null <"$folder/$1" && [ "$saved" = "$2" ]; then return; fi
  printf '%s\n' "$2" 2>/dev/null >"$folder/$1" || unsaved=$1
}

# obey ANSWER: changes the files as ippool says, and calls `take_order` with each other line. $verdict is empty unless ippool has answered.
obey() {
  verdict='' wanted='' warnings='' unsaved='' deleted='' note=''
  case $1 in 'ippool '*) ;; *) return 0 ;; esac

  set -f
  IFS=$lf
  for line in $1; do
    text=${line#* }
    case $line in
      'ippool '*) verdict=$text ;;
      'save '*) save "${text%% *}" "${text#* }" ;;
      'delete '*) ! is_ours "$text" || deleted=$deleted$lf$folder/$text ;;
      'send '*) ! is_ours "$text" || wanted=$wanted$lf./$text ;;
      'note '*) note=$text ;;
      'warn '*) warnings="${warnings}ippool: warning: $text$lf" ;;
      *) take_order "${line%% *}" "$text" ;;
    esac
  done
  unset IFS
  set +f

  if [ -n "$unsaved" ]; then
    warn "cannot save $folder/$unsaved, so that address cannot come back after a loss: make the folder writable, or make room in it"
    return
  fi
  remove "$deleted"
  # The note is overwritten in place, so that another call never finds it empty.
  [ -z "$note" ] || [ -n "$unusable" ] || printf '%s\n' "$note" 2>/dev/null 1<>"$folder/note" || true
}

# Whether the request must be repeated with the contents of the files in $wanted.
wants_more() {
  rounds=$((rounds + 1))
  [ "$verdict" = more ] && [ -n "$wanted" ] && [ "$rounds" -lt 200 ]
}

# END the folder's protocol.

# shellcheck disable=SC3067 # dash, bash, and BusyBox have -O
open_folder() {
  # The hook's settings file may name a folder of the hook's user, or one that a reboot empties.
  base=${IPPOOL_RUN_DIR:-$last_taps}
  if [ "$base" = /run/ippool-vm-hook ] || { [ -e "$base" ] && [ ! -O "$base" ]; }; then base=$last_taps; fi
  case $base in /*) ;; *) base=$PWD/$base ;; esac
  make_folder "$base" "$host" "${url%/}"
}

# report ROUTE [FLAG…]: makes one attempt with the files as they are now, and obeys the answer.
report() {
  route=$1 listing='' reason=''
  shift
  [ -n "$unusable" ] || listing=$(cd "$folder" && list_files && printf %s "$listing") || true
  inspect_folder

  request "hook/$route" "$@" --header 'Accept: text/plain' --header 'Content-Type: text/plain' --data-urlencode "host=$host" \
    --data-urlencode "note=$note" --data-urlencode "folder=$folder" --data-urlencode "other=$other" --data-urlencode "unusable=$unusable" \
    --data "program=vm-run&files=names&boot=$boot" --data-binary @/dev/fd/3 3<<EOF

$listing
EOF
  obey "$body"
}

# take_order ORDER TEXT: sets only known variables, and only to values that mean nothing to the shell.
take_order() {
  [ "$1" != fail ] || reason=$2
  [ "$1" = set ] || return 0
  shift
  case $1 in
    *=*[!A-Za-z0-9.:/_-]*) ;;
    VM_MAC=* | VM_IP=* | VM_INDEX=* | VM_GATEWAY=* | VM_PREFIX_LENGTH=* | VM_MTU=*) eval "$1" ;;
    subnet=* | lifetime=* | network_id=* | is_new=* | is_lease=*) eval "$1" ;;
  esac
}

# call ROUTE [FLAG…]: reports the names of the files, and their contents if ippool asks for them. Fails if ippool refuses.
call() {
  retry report "$@"
  while wants_more; do retry report "$@"; done

  [ "$verdict" != ok ] || return 0
  printf %s "$warnings" >&2
  case $verdict:$status in
    :2??) not_from_ippool ;;
    :40[45]) fail "$url has no routes for this script: check IPPOOL_URL, and upgrade the service to ippool 2.0.0 or later first" ;;
    *) fail "${reason:-status $status from $url}" ;;
  esac
}

not_from_ippool() {
  fail "the response from $url is not from ippool: check IPPOOL_URL, and which program listens there"
}

# The lock and the tap

prepare() {
  check_defaults
  for program in curl flock ip sha256sum; do
    command -v $program >/dev/null || fail "$program is not on the PATH: install it"
  done
  ip -json link show dev lo >/dev/null 2>&1 || fail 'this ip command has no -json: install iproute2'
  [ -d $locks ] || (umask 077 && mkdir -p $locks) 2>/dev/null || true
  [ -w $locks ] || fail "cannot write to $locks: run vm-run.sh as root"
  open_folder

  # Tells apart hosts that have one name. The hardware's ID outlasts a new installation, and differs between clones.
  read -r machine 2>/dev/null </sys/class/dmi/id/product_uuid || read -r machine 2>/dev/null </etc/machine-id || machine=''
  [ -z "$machine" ] || machine=$(printf 'ippool %s' "$machine" | sha256sum)
  machine=${machine%"${machine#????????????????????}"}
}

# fold_id ID: sets $folded. ippool ignores the case of a UUID, and may list it in another spelling.
fold_id() {
  folded=$1
  case $1 in
    *[!0-9A-Fa-f-]* | *-*-*-*-*-*) ;;
    ????????-????-????-????-????????????) folded=$(printf %s "$1" | tr A-F a-f) ;;
  esac
}

# An interface's name has at most 15 characters, so the name of the tap is a hash of the ID.
tap_of() {
  fold_id "$1"
  printf 'vm-%.12s' "$(printf %s "$folded" | sha256sum)"
}

# lock [wait]: locks $tap exclusively as file 9, or fails. A running VM holds its lock shared. Only a cleanup holds it exclusively,
# and `wait` waits for that to end.
lock() {
  while :; do
    exec 9>>"$locks/$tap"
    [ $# -eq 0 ] || flock -s 9
    flock -n 9 || return 1
    # A cleanup may have deleted the file since it was opened.
    # shellcheck disable=SC3013 # dash and bash have -ef
    if [ /proc/self/fd/9 -ef "$locks/$tap" ]; then return; fi
  done
}

# Sets $state to absent, open, unopened (the VMM may still come), or closed, and $mark to a text that changes whenever the tap is
# opened or closed.
look() {
  state=absent mark=''
  link=$(ip -json -stats -stats link show dev "$tap" 2>/dev/null) || return 0
  state=closed mark=$(member ifindex "$link").$(member carrier_changes "$link")
  read -r unopened deadline <"$locks/$tap" || true
  if [ "$mark" = "$unopened" ] && [ "$(seconds_since_boot)" -lt "$deadline" ]; then state=unopened; fi
  case $link in *'"LOWER_UP"'*) state=open ;; esac
}

# Notes that the tap has not been opened yet, and starts the time that the VMM has for it. The second line is for vacate_address.
expect_vmm() {
  printf '%s\n' "$mark $(($(seconds_since_boot) + open_seconds))" "$VM_IP $bridge" >"$locks/$tap"
}

seconds_since_boot() {
  IFS=. read -r uptime _ </proc/uptime
  echo "$uptime"
}

# Succeeds if the tap is gone afterwards. Unlike `ip link delete`, this cannot delete a tap that a VMM has opened since the last look.
delete_tap() {
  error=$(ip tuntap del dev "$tap" mode tap 2>&1) && return
  case $error in *busy*) return 1 ;; *) fail "cannot delete the tap $tap: $error" ;; esac
}

# Cleans up after a dead VM, whose lock is held. $ip is the address to release, if there is one.
clean_up() {
  delete_tap || return 0
  [ -z "$ip" ] || release
  rm -f "$locks/$tap"
}

# run

allocate() {
  VM_TAP=$tap VM_IP='' subnet='' is_new=false is_lease=false
  call start --data-urlencode "vm_id=$id" --data-urlencode "networks=$network" --data-urlencode "wished_mac=${IPPOOL_MAC:-auto}" \
    --data "lifetime=$lifetime_wanted&take_over=$take_over&machine=$machine"
  printf %s "$warnings" >&2
  [ -n "$VM_IP" ] || not_from_ippool
  if [ "$is_new" = true ] || [ "$lifetime" = run ]; then ip=$VM_IP; fi
  [ -n "$VM_MAC" ] || fail "ippool has stored no MAC for $id: check IPPOOL_MAC"

  # A pool can turn a new allocation into a lease. Nothing would renew it, so another VM could get the address of a running guest.
  if [ -n "$ip$lifetime" ] && [ "$is_lease" = true ]; then
    fail "$VM_IP is a lease, and would expire while $id runs: use a network whose pool has neither ttl nor max_ttl"
  fi
}

# The service adds the host name and the DNS servers, but it has no such parameter for a VM with several NICs or addresses.
kernel_ip() {
  case $VM_IP in *:*) return ;; esac
  retry request "vms/$id/config?format=kernel-ip&family=4"
  case $status:$body in "200:ip=$VM_IP:"*) printf %s "$body" && return ;; esac
  warn "VM_KERNEL_IP has no DNS servers, because ippool cannot tell them for $id. See: ippool vm show $id"
  mask=$((0xffffffff << (32 - VM_PREFIX_LENGTH)))
  printf 'ip=%s::%s:%d.%d.%d.%d:::off' "$VM_IP" "$VM_GATEWAY" \
    $((mask >> 24 & 255)) $((mask >> 16 & 255)) $((mask >> 8 & 255)) $((mask & 255))
}

# The tap of a dead VM stays until the next reap. If its address was released by hand, it would get the traffic of the new guest.
vacate_subnet() {
  other=$(member dev "$(ip -json route show exact "$subnet")")
  case $other in
    '') ;;
    vm-*) vacate_tap "$other" "$subnet" ;;
    *) fail "$subnet is already in use on $other: exclude it from the network $network" ;;
  esac
}

# The same for an address on a bridge. Another bridge may have the same address, in another VRF.
vacate_address() {
  [ -z "$(ip -oneline address show dev "$bridge" to "$VM_IP" 2>/dev/null)" ] ||
    fail "$VM_IP is this host's address on $bridge: exclude it from the network $network"
  # A VM that already had this address, or was the last to run with it, may be the router itself. The service's history cannot tell,
  # because a start that is refused here has had the address too.
  if [ "$is_new" = true ] && host_addresses 2>/dev/null | grep -qxF "$bridge $VM_IP/32 a next hop" &&
    [ "$(readlink "$last_taps/$bridge-$VM_IP")" != "$tap" ]; then
    fail "$VM_IP is a next hop on $bridge: make it the gateway of the network $network, or exclude it. If $id is that router, allocate its address first"
  fi
  files=$(grep -lsxF "$VM_IP $bridge" "$locks"/vm-*) || true
  for file in $files; do vacate_tap "${file##*/}" "$VM_IP"; done
}

# vacate_tap TAP ADDRESS: deletes the tap of another VM, or fails if that VM is alive.
vacate_tap() {
  link=$(ip -json link show dev "$1" 2>/dev/null) || return 0
  if (delete_other_tap "$1"); then return; fi
  owner=$(member ifalias "$link")
  fail "$2 is already in use on $1${owner:+ by the VM $owner}, but ippool has no record of that. If ippool has started with the wrong data folder, restart it with the right one. Otherwise, stop that VM"
}

# Call it in a subshell, because it replaces $tap and the lock.
delete_other_tap() {
  tap=$1
  lock wait && delete_tap
}

# The tap would take all traffic for its subnet, so the subnet must not contain an address that this host depends on.
check_overlaps() {
  while read -r interface address role; do
    [ -n "$address" ] || continue
    if contains "$subnet" "$address"; then
      fail "$subnet contains ${address%/*}, which is $role on $interface: exclude $subnet from the network $network, or use another network"
    elif contains "$address" "$subnet"; then
      warn "$subnet overlaps $address on $interface, so machines there cannot reach $id without proxy ARP. Unless you use that, choose another network"
    fi
  done <<EOF
$(host_addresses 2>/dev/null)
EOF
}

# Prints "INTERFACE ADDRESS/LENGTH ROLE" for this host's next hops, peers, and own IPv4 addresses. `ip` warns on stderr whenever the tap
# of another VM changes meanwhile.
host_addresses() {
  ip -4 route show table all | sed -En 's|.* via ([0-9.]+) dev ([^ ]+).*|\2 \1/32 a next hop|p' | sort -u
  ip -4 -oneline address show | while read -r _ interface _ address keyword peer _; do
    if [ "$keyword" = peer ]; then
      printf '%s\n' "$interface $peer the peer"
      address=$address/32
    fi
    printf '%s\n' "$interface $address this host's address"
  done
}

# contains CIDR OTHER: succeeds if an IPv4 subnet contains the address of another CIDR.
contains() {
  IFS=./
  # shellcheck disable=SC2086 # splits each CIDR into five numbers
  set -- $1 $2
  unset IFS
  [ $(((($1 ^ $6) << 24 | ($2 ^ $7) << 16 | ($3 ^ $8) << 8 | ($4 ^ $9)) >> (32 - $5))) -eq 0 ]
}

# The tap of a bridge has the bridge's MTU even if the guest's is lower, because a bridge takes the lowest MTU of its ports.
choose_mtu() {
  VM_MTU=${VM_MTU:-${bridge_mtu:-1500}}
  if [ -n "$bridge" ] && [ "$VM_MTU" -gt "$bridge_mtu" ]; then
    warn "the network $network has the MTU $VM_MTU, but $id gets the $bridge_mtu of $bridge: give the network and the bridge the same MTU"
    VM_MTU=$bridge_mtu
  fi
}

make_tap() {
  # A shared network's gateway is on a bridge or a router, so a tap must not take that address.
  [ -n "$subnet$bridge" ] || fail "the VMs of the network $network share one subnet: add --bridge, or use a network with --subnet-length"
  [ -z "$subnet" ] || [ -z "$bridge" ] || fail "the network $network has a subnet for each VM: omit --bridge"
  if [ -n "$subnet" ]; then
    vacate_subnet
    check_overlaps
  else
    vacate_address
  fi
  # A bridge without a MAC of its own takes the lowest of its ports, so the tap's is high. It stays the same for a VM that resumes.
  tap_mac=$(printf %.10s "${tap#vm-}" | sed 's/../:&/g; s/^/fe/')
  ip tuntap add dev "$tap" mode tap ${user:+user "$user"} || fail "cannot create the tap $tap"
  ip link set dev "$tap" address "$tap_mac" alias "$id" mtu "${bridge_mtu:-$VM_MTU}" ${bridge:+master "$bridge"} up || fail "cannot set up the tap $tap"
  [ -n "$bridge" ] || ip address add "$VM_GATEWAY/$VM_PREFIX_LENGTH" dev "$tap" || fail "cannot add $VM_GATEWAY to the tap $tap"
  look
  expect_vmm
  case $bridge:$VM_IP in :* | *:*:*) ;; *) { mkdir -p $last_taps && ln -sfn "$tap" "$last_taps/$bridge-$VM_IP"; } 2>/dev/null || true ;; esac
}

# forward SIGNAL EXIT_CODE
forward() {
  [ -n "${!:-}" ] || exit "$2" # the command has not started
  kill -s "$1" $! 2>/dev/null || true
  interrupted=true
}

# Becomes the command. It runs in the background, because a shell handles no signal while it waits for a command in the foreground.
start() {
  # env would take a path such as ./v=1/vmm for a variable.
  case $1 in
    [./]*=*) set -- sh -c 'exec "$@"' sh "$@" ;;
    *=*) if command -v "$1" >/dev/null; then set -- sh -c 'exec "$@"' sh "$@"; fi ;;
  esac
  # The shell makes a background command ignore these signals, and read from /dev/null.
  if env --default-signal=INT true 2>/dev/null; then set -- env --default-signal=INT,QUIT -- "$@"; fi
  eval "$environment"
  export VM_TAP VM_MAC VM_IP VM_PREFIX_LENGTH VM_GATEWAY VM_MTU VM_INDEX VM_KERNEL_IP
  unset IPPOOL_TOKEN
  exec "$@" <&8 8<&-
}

# finish EXIT_CODE: cleans up, unless the command has left a VMM behind.
finish() {
  lock wait || return 0
  look
  case $state:$1 in
    open:*) ;;
    unopened:0)
      expect_vmm
      say "$id has not opened its tap yet. Unless it does within $open_seconds seconds, vm-run.sh reap cleans up"
      ;;
    *) clean_up >/dev/null ;;
  esac
}

run() {
  failure=125 bridge='' bridge_mtu='' user='' lifetime_wanted=run take_over=false ip='' lifetime=''
  # A caller that still uses the variable's former name would silently get the network "default".
  [ -n "${IPPOOL_VM_NETWORK:-}" ] || [ -z "${IPPOOL_NETWORK:-}" ] ||
    fail 'IPPOOL_NETWORK is a setting of the server: rename it to IPPOOL_VM_NETWORK, or set both' 2
  network=${IPPOOL_VM_NETWORK:-default}
  [ "${IPPOOL_RELEASE:-}" != never ] || lifetime_wanted=kept
  id=${1:-}
  case $id in
    '' | -*) usage 'the ID of the VM is missing' ;;
    *[!A-Za-z0-9._:@+~{}-]*) fail "the ID \"$id\" is invalid: it must consist of letters, digits, and ._:@-+~{}" 2 ;;
  esac
  while shift; do
    case ${1---} in
      --bridge) case ${2:-} in '' | -*) usage '--bridge needs the name of a bridge' ;; *) bridge=$2 && shift ;; esac ;;
      --bridge=?*) bridge=${1#*=} ;;
      --user) case ${2:-} in '' | -*) usage '--user needs the name or number of a user' ;; *) user=$2 && shift ;; esac ;;
      --user=?*) user=${1#*=} ;;
      --keep) lifetime_wanted=kept ;;
      --take-over) take_over=true ;;
      --) break ;;
      -*) usage "unknown option $1" ;;
      *) usage "write -- before the command $1" ;;
    esac
  done
  [ $# -gt 1 ] || usage 'the command is missing'
  shift
  case $network in *,*) fail "vm-run.sh takes only one network, not $network: set IPPOOL_VM_NETWORK to one of them" 2 ;; esac
  [ -z "${IPPOOL_NIC:-}" ] || fail "IPPOOL_NIC is $IPPOOL_NIC: unset it, because vm-run.sh gives a VM only one NIC" 2
  prepare
  case $user in *[!0-9]*) id -u -- "$user" >/dev/null 2>&1 || fail "the user \"$user\" does not exist: create it, or give --user a number" ;; esac
  if [ -n "$bridge" ]; then
    link=$(ip -json -details link show dev "$bridge" 2>/dev/null) || true
    [ "$(member info_kind "$link")" = bridge ] || fail "$bridge is not a Linux bridge of this host: create it first"
    bridge_mtu=$(member mtu "$link")
  fi

  tap=$(tap_of "$id")
  lock wait || fail "$id is already running on this host"
  look
  [ "$state" != unopened ] || fail "$id may still be starting: its VMM has $open_seconds seconds to open the tap. If it has failed, run: ip link delete $tap"
  if [ "$state" = open ] || ! delete_tap; then fail "$id is already running on this host: its tap $tap is open"; fi
  : >"$locks/$tap" # forgets the address of the previous run
  flock -s 9

  # Closing file 9 gives up this process's share of the lock. A VMM that has inherited the file still holds it.
  trap 'code=$?; exec 9>&-; (finish $code) || say "the cleanup of $id is left to vm-run.sh reap"; exit $code' EXIT
  trap 'forward HUP 129' HUP
  trap 'forward INT 130' INT
  trap 'forward QUIT 131' QUIT
  trap 'forward USR1 138' USR1
  trap 'forward USR2 140' USR2
  trap 'forward TERM 143' TERM
  allocate
  VM_KERNEL_IP=$(kernel_ip)
  choose_mtu
  make_tap
  [ "$lifetime_wanted" = run ] || ip=''
  { command exec 8<&0; } 2>/dev/null || exec 8</dev/null
  start "$@" &
  interrupted=true
  while $interrupted; do
    interrupted=false code=0
    wait $! 2>/dev/null || code=$?
  done
  exit "$code"
}

# reap

# reap_one TAP ID IP NETWORK [MARK]: cleans up if the VM is dead. Prints the arguments for a second look to file 3 if the tap is
# closed, because its VMM may be about to reopen it.
reap_one() (
  tap=$1 id=$2 ip=${3#-} network_id=$4 lifetime=run
  lock || exit 0
  look
  case $state:${5:-} in
    absent:* | "closed:$mark") clean_up ;;
    closed:) echo "$* $mark" >&3 ;;
  esac
)

# Reads the arguments of reap_one from each line. A failure for one VM does not keep the others from being cleaned up.
reap_each() {
  code=0
  while read -r tap id ip network mark; do
    reap_one "$tap" "$id" "$ip" "$network" ${mark:+"$mark"} </dev/null || code=1
  done
  return $code
}

# Prints a line for each allocation in $body, and then for each lock, because a VM that keeps its address leaves a tap behind too.
candidates() {
  printf '%s\n' "$body" | while read -r line; do
    [ "$(member lifetime "$line")" = run ] || continue
    id=$(member vm_id "$line") starter=$(member ippool/machine "$line")
    if [ -n "$machine" ] && [ "${starter:-$machine}" != "$machine" ]; then
      warn "another machine with the name $host has started $id: give each host its own IPPOOL_HYPERVISOR. If that machine is gone, run: ippool release $(member ip "$line") --network $(member network_id "$line")"
      continue
    fi
    echo "$(tap_of "$id") $id $(member ip "$line") $(member network_id "$line")"
  done
  for file in "$locks"/vm-*; do
    [ ! -e "$file" ] || echo "${file##*/} - - -"
  done
}

reap() {
  prepare
  call offer
  printf %s "$warnings" >&2
  [ -z "$reason" ] || warn "$reason"

  retry request allocations --get --header 'Accept: application/x-ndjson' --data-urlencode "host=$host" --data lifetime=run
  [ "$status" = 200 ] || refused

  code=0
  { closed=$(candidates | reap_each 3>&1 >&4) || code=1; } 4>&1
  if [ -n "$closed" ]; then
    sleep $reopen_seconds
    printf '%s\n' "$closed" | reap_each || code=1
  fi
  exit $code
}

case $seconds in '' | 0* | *[!0-9]*) fail "IPPOOL_SECONDS is $seconds: it must be a positive number of seconds" 2 ;; esac
case ${IPPOOL_RELEASE:-destroy} in destroy | stop | never) ;; *) fail "IPPOOL_RELEASE is $IPPOOL_RELEASE: it must be destroy, stop, or never" 2 ;; esac
case $host in *[[:space:][:cntrl:]]*) fail "the host name \"$host\" has a space or a control character: set IPPOOL_HYPERVISOR to another" 2 ;; esac
case ${1:-}:$# in
  run:*) shift && run "$@" ;;
  reap:1) reap ;;
  --help:1 | -h:1) sed -n '/^$/q; 2,$s/^# \{0,1\}//p' "$0" ;;
  *) usage ;;
esac
