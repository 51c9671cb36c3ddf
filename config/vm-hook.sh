#!/bin/sh
# Allocates an address when a VM starts, keeps it while the VM is stopped, and releases it when the VM is destroyed. Call it
# from a lifecycle hook of your hypervisor, with an ID that is never reused, such as the UUID of the VM:
#
#   vm-hook.sh start VM_ID [HOSTNAME]   prints IP, GATEWAY, PREFIX_LENGTH, NETWORK, and any FIXED_MAC that the NIC must have, for eval:
#                                       settings=$(vm-hook.sh start "$uuid") || exit 1; eval "$settings"
#   vm-hook.sh stop VM_ID [IP]          lets the VM start on another host. It keeps the address, unless IPPOOL_RELEASE is stop.
#   vm-hook.sh destroy VM_ID [IP]       releases the VM's addresses, if any. With its IP, a late call cannot release a newer one.
#   vm-hook.sh migrate-begin VM_ID      on the target of a live migration, before the VM starts: the source can then release nothing
#   vm-hook.sh migrate-end VM_ID        on the target, if the source does not call `stop` or `destroy`
#   vm-hook.sh offer                    offers all saved responses, so that after a loss, ippool need not wait for this host's next start
#
# With a token from `ippool token create HOST --role allocator --own`, the source must first hand a VM over:
#   IPPOOL_HYPERVISOR=TARGET vm-hook.sh migrate-begin VM_ID     for a stopped VM too; the target then calls `migrate-end`
#
# It also takes the arguments of a libvirt hook. docs/reference/generic-hook.md has the details.
#
# IPPOOL_URL         URL of ippool, default http://127.0.0.1:8080
# IPPOOL_CACERT      PEM file with the authority of an https URL; default: those of the system
# IPPOOL_TOKEN       secret of a token, if ippool requires one; the role allocator suffices
# IPPOOL_SECONDS     how long to retry while ippool restarts or its pool is exhausted; default 15
# IPPOOL_RELEASE     when to release: destroy (default), stop (default under libvirt), or never
# IPPOOL_VM_NETWORK  networks by ID, name, or CIDR; default: default. v4,v6 is an address in each; dmz+dmz2 is one, in the first with room.
# IPPOOL_NETWORK_2, IPPOOL_NETWORK_3 …  the same for later interfaces of a libvirt domain; default IPPOOL_VM_NETWORK; empty for none
# IPPOOL_NIC         name of the NIC, if the VM has several
# IPPOOL_MAC         MAC address of the NIC; auto derives one from the address, which `start` prints as MAC
# IPPOOL_HYPERVISOR  name of this hypervisor, default its host name. It must be unique.
# IPPOOL_TAKE_OVER   1 starts a VM that another host has started and not stopped, as after that host has crashed
# IPPOOL_RUN_DIR     folder for the saved responses; default /var/lib/ippool-vm-hook, or ~/.ippool-hook for other users than root
#
# Requires curl 7.71 or later. Exit codes: 0 success, 1 ippool refused or is unreachable, or `offer` failed, 2 invalid usage.

# The server decides everything. This script tells it which files it has, and obeys the answer: see src/core/hook/hooks.ts.
# Each process costs a tenth of a curl, so an ordinary start runs no other.
set -eu
export LC_ALL=C

url=${IPPOOL_URL:-http://127.0.0.1:8080}
seconds=${IPPOOL_SECONDS:-15}
release_on=${IPPOOL_RELEASE:-destroy}
hypervisor=${IPPOOL_HYPERVISOR:-}
[ -n "$hypervisor" ] || read -r hypervisor 2>/dev/null </proc/sys/kernel/hostname || hypervisor=$(uname -n)
read -r boot 2>/dev/null </proc/sys/kernel/random/boot_id || boot=''
# The hook works inside its folder, so relative paths become absolute.
case ${IPPOOL_CACERT:-} in '' | /*) cacert=${IPPOOL_CACERT:-} ;; *) cacert=$PWD/$IPPOOL_CACERT ;; esac
case ${IPPOOL_RUN_DIR:-} in
  '' | /run/ippool-vm-hook) run_dir='' ;; # the former default, which older settings files spell out
  /*) run_dir=$IPPOOL_RUN_DIR ;;
  *) run_dir=$PWD/$IPPOOL_RUN_DIR ;;
esac

unusable='' # why the hook cannot use its folder
adopted=''  # the files that this call has copied from a folder of the former layout
key=''      # the VM's part of a file name; empty if the VM can have no files
lock=''     # exists while this process releases the VM
spent=0     # milliseconds
backoff=1
has_waited=''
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
  fail 'usage: vm-hook.sh start|migrate-begin|migrate-end VM_ID [HOSTNAME] | vm-hook.sh stop|destroy VM_ID [IP] | vm-hook.sh offer|--help' 2
}

# Warns about defaults that are probably not what the user wants.
check_defaults() {
  if [ -z "${IPPOOL_URL:-}" ] && [ "${IPPOOL_SERVER:-$url}" != "$url" ]; then
    warn "this script ignores IPPOOL_SERVER, and uses $url: set IPPOOL_URL to choose the service"
  fi
  case ${url#*://}/ in 127.* | localhost[:/]* | '[::1]'*) return ;; esac
  case ${IPPOOL_HYPERVISOR:-}:$hypervisor in
    :localhost | :localhost.*) warn "hosts that share the name $hypervisor can release each other's addresses: set IPPOOL_HYPERVISOR to a unique name" ;;
  esac
}

# The files in IPPOOL_RUN_DIR. Later releases must read them too: see test/compatibility/hook.
#
#   HOST/URL/VM_ID,IP,….json           the response for one address. The server chooses the name: see src/core/hook/file-name.ts.
#   HOST/URL/VM_ID,IP,….json.pending   marks an allocation whose release ippool has not confirmed
#   HOST/URL/VM_ID,….stop.pending      the same for a stop. Without an address in its name, it releases nothing.
#   HOST/URL/note                      its first line lets ippool notice that it has lost data
#   HOST/VM_ID,BOOT_ID,PID.release     exists while that process sends a release
# HOST and URL are percent-encoded. The URL keeps the addresses of one service from being offered to another.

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

find_default_folder() {
  if is_own /var/lib/ippool-vm-hook || [ -w /var/lib ]; then
    default_folder=/var/lib/ippool-vm-hook
  elif is_own "${HOME:-/}/" && [ -w "${HOME:-/}" ]; then
    default_folder=${HOME:-}/.ippool-hook
  elif [ -w /var/tmp ]; then
    default_folder=/var/tmp/ippool-vm-hook-$(id -u)
  else # a container with a read-only root
    default_folder=/dev/shm/ippool-vm-hook-$(id -u)
  fi
}

# Creates the folder for this host and URL, and enters it. If that fails, it sets $unusable to the reason.
open_folder() {
  [ -n "$run_dir" ] || find_default_folder
  base=${run_dir:-$default_folder}
  encode "$hypervisor"
  host_name=$encoded
  encode "${url%/}"
  folder=$base/$host_name/$encoded

  for each in "$base" "$base/$host_name" "$folder"; do
    [ -d "$each" ] || mkdir -p "$each" 2>/dev/null || unusable="cannot create the folder $each"
    is_own "$each" || unusable=${unusable:-"$each is a symbolic link, or belongs to another user"}
    [ -z "$unusable" ] || return 0
  done
  cd "$folder" 2>/dev/null || unusable="cannot enter the folder $folder"

  adopt "$base"
  [ -n "$run_dir" ] || adopt /run/ippool-vm-hook /dev/shm/ippool-vm-hook-*
}

# adopt BASE…: copies this boot's responses from the layout of releases before 2.0.0, HOST@BOOT_ID/URL. The server then renames them.
adopt() {
  for old_base; do
    for old in "$old_base/$host_name@$boot"/*; do
      if ! is_own "$old_base" || ! is_own "${old%/*}" || ! is_own "$old" || ! exists "$old"/*.json; then continue; fi
      adopted=$adopted$lf$(printf '%s\n' "$old"/*.json)
      new=$base/$host_name/${old##*/}
      if { mkdir -p "$new" && cp -p "$old"/*.json "$new/"; } 2>/dev/null; then continue; fi
      ! exists "$old"/*.json || unusable="cannot copy the responses in $old to $new" # or another call has just taken them
    done
  done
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

# open_vm VM_ID: opens the folder, and sets $key.
open_vm() {
  open_folder
  case $1 in .* | *[/,]* | *"$lf"*) return ;; esac # ippool refuses such an ID
  [ -n "$unusable" ] || key=$1
  case $key in # ippool ignores the case of a UUID
    *[!0-9A-Fa-f-]* | *-*-*-*-*-*) ;;
    ????????-????-????-????-????????????) case $key in *[A-F]*) key=$(printf %s "$key" | tr A-F a-f) ;; esac ;;
  esac
}

# Requests

# send SECONDS ROUTE CURL_ARGUMENT…: makes one attempt. Sets $answer, its HTTP $status, and $verdict, which is empty unless ippool has answered.
send() {
  limit=$1 route=$2
  shift 2
  [ -z "$cacert" ] || set -- --cacert "$cacert" "$@"
  # The token is no argument, because every user of this host can read those.
  [ -z "${IPPOOL_TOKEN:-}" ] || set -- --header @/dev/fd/3 "$@"
  # Plain HTTP needs neither GnuTLS, which Debian's curl also loads, nor OpenSSL's configuration. They are a tenth of curl's start.
  case $url in http://*) export GNUTLS_NO_IMPLICIT_INIT=1 OPENSSL_CONF=/dev/null ;; esac

  # --disable and --noproxy: ignore .curlrc and proxies, because the request stays on this site.
  curl_code=0
  answer=$(
    exec curl --disable --silent --show-error --noproxy '*' --max-time "$limit" --header Expect: --header 'Accept: text/plain' \
      --write-out '\n%{http_code} %{time_total}' --data-urlencode "host=$hypervisor" "$@" "${url%/}/api/v1/hook/$route" 3<<EOF
Authorization: Bearer ${IPPOOL_TOKEN:-}
EOF
  ) || curl_code=$?

  status=000 verdict=''
  set -- "${answer##*"$lf"}"
  case $1 in
    ???\ *.??????)
      time=${1#* }
      spent=$((spent + ${time%.*} * 1000 + 1${time#*.} / 1000 - 1000))
      [ "$curl_code" -ne 0 ] || status=${1% *}
      ;;
  esac
  case $curl_code:$answer in '0:ippool '*) verdict=${answer%%"$lf"*} verdict=${verdict#ippool } ;; esac
}

# Whether a repetition of the last request may succeed. Every request of this script can safely be repeated.
failed_temporarily() {
  case $status in 000 | 408 | 429 | 500 | 502 | 503 | 504) ;; *) return 1 ;; esac
}

seconds_left() {
  left=$((seconds - spent / 1000))
  [ "$left" -gt 0 ]
}

# Waits 1, 2, 4 … seconds, or as long as the server asks, but at most 5, and not beyond the deadline. Fails at once if the last request
# should not be repeated, if the deadline has passed, or if the first failure asks for more than IPPOOL_SECONDS.
wait_to_retry() {
  failed_temporarily && seconds_left || return 1
  pause=${verdict#retry }
  case $pause in
    '' | 0* | *[!0-9]*) pause=$backoff backoff=$((backoff < 4 ? backoff * 2 : 5)) ;;
    *) [ -n "$has_waited" ] || [ "$pause" -le "$seconds" ] || return 1 ;;
  esac

  pause=$((pause < 5 ? pause : 5))
  pause=$((pause < left ? pause : left))
  sleep "$pause"
  has_waited=true spent=$((spent + pause * 1000))
}

# Answers

not_from_ippool() {
  fail "the response from $url is not from ippool: check IPPOOL_URL, and which program listens there"
}

# is_response NAME: whether the server may have this file written or deleted.
is_response() {
  case $1 in */*) return 1 ;; *.json) [ -z "$unusable" ] ;; *) return 1 ;; esac
}

# save NAME TEXT: leaves a file with that text alone, because a full disk would tear it.
save() {
  is_response "$1" || return 0
  if read -r saved 2>/dev/null <"./$1" && [ "$saved" = "$2" ]; then return; fi
  printf '%s\n' "$2" 2>/dev/null >"./$1" || unsaved=$1
}

# add_variable NAME=VALUE: the caller passes the output to eval, so it may contain only known names, and addresses or numbers.
add_variable() {
  name=${1%%=*} value=${1#*=}
  case $value in \'*\') value=${value#\'} value=${value%\'} ;; esac
  case ${name%_[1-9]*} in IP | GATEWAY | PREFIX_LENGTH | NETWORK | MAC | FIXED_MAC) ;; *) return 0 ;; esac
  case $name in *[!A-Z0-9_]*) not_from_ippool ;; esac
  case $value in *[!0-9A-Fa-f.:/]*) not_from_ippool ;; esac
  output=$output$1$lf
}

# Changes the files as $answer says, and keeps its texts for `finish`, because only those of the last attempt count.
obey() {
  output='' warnings='' failure='' unsaved='' deleted='' note='' is_offered='' is_released=''
  [ -n "$verdict" ] || return 0

  set -f
  IFS=$lf
  for line in $answer; do
    text=${line#* }
    case $line in
      'save '*) save "${text%% *}" "${text#* }" ;;
      'delete '*) ! is_response "$text" || deleted=$deleted$lf$text ;;
      'note '*) note=$text ;;
      'set '*) add_variable "$text" ;;
      'say '*) [ "$route" != offer ] || output=$output$text$lf ;;
      'warn '*) warnings="${warnings}ippool: warning: $text$lf" ;;
      'fail '*) failure=$text ;;
      offered) is_offered=true ;;
      released) is_released=true ;;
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
  [ -z "$note" ] || [ -n "$unusable" ] || printf '%s\n' "$note" 2>/dev/null 1<>note || true
}

# Prints the outcome of the last attempt, and fails if that has.
finish() {
  case $verdict:$status:$curl_code in
    :000:60 | :000:77) fail "cannot verify the certificate of $url: set IPPOOL_CACERT to a readable file with its CA certificate, and check its host names and expiry" ;;
    :000:*) fail "no response from $url" ;;
    :2??:*) not_from_ippool ;;
    :40[45]:*) fail "$url has no routes for this hook: check IPPOOL_URL, and upgrade the service to ippool 2.0.0 or later before the hook" ;;
    :*) fail "status $status from $url" ;;
  esac

  # A timer may have a newer copy of this script than the calls that stop the VMs, so an offer leaves the adopted files.
  [ "$route" = offer ] || [ -n "$unusable" ] || remove "$adopted"
  printf %s "$warnings" >&2
  [ "$verdict" = ok ] || fail "${failure:-status $status from $url}"
  printf %s "$output"
  [ -z "$failure" ] || fail "$failure"
}

# Releases

# Repeats the releases and stops that earlier calls have left undone. The lock comes first, so that a start of the VM either has removed the marker,
# or waits for this request. After a loss, ippool may have a marker kept for later. A few of those are enough for one call.
send_pending() {
  [ -z "$unusable" ] || return 0
  [ ! -r note ] || set -- --data-urlencode note@note
  kept=0
  for marker in *.pending; do
    if [ ! -e "$marker" ] || [ "${marker%%,*}" = "$key" ]; then continue; fi
    verdict=ok
    marker_lock=../${marker%%,*},$boot,$$.release
    if true 2>/dev/null >"$marker_lock" && [ -e "$marker" ]; then
      send 2 release --get --request DELETE --data-urlencode "pending=$marker" "$@" 2>/dev/null
      [ "$verdict" != ok ] || remove "$marker"
    fi
    remove "$marker_lock"
    [ "$verdict" != more ] || kept=$((kept + 1))
    case $verdict:$kept in ok:* | more:[1-4]) ;; *) return 0 ;; esac
  done
}

# A release would free the address that this start gets. So remove the VM's markers, and wait for each process that is sending one.
# At the deadline, remove its lock, which tells it to make no further attempt.
cancel_releases() {
  while [ -n "$key" ]; do
    if exists ../*/"$key",*.pending; then
      revive_markers
      rm -f ../*/"$key",*.pending || fail "cannot cancel the release of $key: make $folder writable"
    fi
    for file in ../"$key,$boot",*.release; do
      pid=${file##*,}
      while [ -e "$file" ] && kill -0 "${pid%.release}" 2>/dev/null && seconds_left; do
        sleep 1
        spent=$((spent + 1000))
      done
      [ ! -e "$file" ] || remove "$file"
    done
    exists ../*/"$key",*.pending || return 0 # a release that has failed meanwhile has left new markers
  done
}

# If the start fails, the release that follows needs a response to leave a new marker. An empty copy is enough: see src/core/hook/doubts.ts.
revive_markers() {
  for marker in "$key",*.json.*pending; do
    name=${marker%.json.*}
    [ ! -e "$marker" ] || true 2>/dev/null >>"./${name%,copy},copy.json" || true
  done
}

# has_responses [IP]: a late call, with an IP that no response has, must remove nothing.
has_responses() {
  [ -n "$key" ] && exists ../*/"$key,${1:+$1,}"*.json
}

# forget_responses [stop]: a stop leaves the files of declared addresses, whose names have no boot.
forget_responses() {
  ended=''
  for file in ../*/"$key",*.json; do
    case ${1:-}:${file##*/} in *,boot=*) ;; stop:*,*,*) continue ;; esac
    ended=$ended$lf$file
  done
  remove "$ended"
  [ -z "$adopted" ] || remove "$(printf '%s\n' "$adopted" | grep -F "/$key,")" # or the next call would copy them again
}

# release VM_ID IP stop|destroy
release() {
  open_vm "$1"
  if [ "$3" = stop ]; then suffix=stop.pending; else suffix=pending; fi
  lock=${key:+../$key,$boot,$$.release}
  true 2>/dev/null >"$lock" || lock=''

  # The files go first, or a hook that is killed after the release would leave them to be offered.
  markers=''
  if has_responses "$2"; then
    for file in "$key",*,*.json; do
      if [ -e "$file" ] && true 2>/dev/null >"./$file.$suffix"; then markers=$markers$lf$file.$suffix; fi
    done
    forget_responses "${boot:+$3}"
  fi

  has_note=''
  [ -n "$unusable" ] || [ ! -r note ] || has_note=true
  while :; do
    send_pending
    send 5 release --get --request DELETE --data-urlencode "vm_id=$1" --data "command=$3" \
      ${2:+--data-urlencode "ip=$2"} ${has_note:+--data-urlencode note@note}
    wait_to_retry || break
    if [ -n "$lock" ] && [ ! -e "$lock" ]; then
      warn "$1 is starting again, so it keeps its addresses"
      return
    fi
  done

  obey
  if [ -n "$is_released" ] && has_responses; then # the VM may have got this IP after its last start
    forget_responses
    obey # saves again what a stop has spared
  fi
  if [ "$verdict" = ok ]; then
    remove "$markers$lf$lock"
  elif [ -n "$markers" ]; then
    warn "this host's next call repeats the release of $1"
    if [ "$verdict" = more ]; then warn "$failure" && return; fi
  fi
  finish
}

# report_stop VM_ID, after open_vm: makes one short attempt, and never fails, because the VM keeps its addresses either way.
report_stop() {
  send 2 release --get --request DELETE --data-urlencode "pending=$1,.stop.pending" 2>/dev/null
  obey
  if [ -n "$is_released" ] && has_responses; then forget_responses; fi # the VM has migrated
  if [ "$verdict" = ok ]; then
    send_pending
    return 0
  fi

  [ -z "$key" ] || true 2>/dev/null >"./$key,.stop.pending" || true
  warn "$url has not recorded that $1 has stopped${failure:+ ($failure)}. Until this host's next call repeats that, another host may refuse to start it"
}

# Starts and offers

# report SECONDS ROUTE CURL_ARGUMENT…: makes one attempt, with the files as they are now. $files says how much of them it sends.
report() {
  names='' contents='' other=''
  if [ -z "$unusable" ]; then
    send_pending
    [ ! -r note ] || set -- "$@" --data-urlencode note@note
    for each in "${folder%/*}"/*; do
      if [ "$each" != "$folder" ] && exists "$each"/*.json; then other=$each; fi
    done
    [ "$files" = none ] || list_files ./*
  fi

  send "$@" --data-urlencode "folder=$folder" --data-urlencode "other=$other" --data-urlencode "unusable=$unusable" \
    --data "files=$files&boot=$boot&release=$release_on" --header 'Content-Type: text/plain' --data-binary @- <<EOF

$names
$contents
EOF
  obey
}

list_files() {
  IFS=$lf
  names="$*"
  unset IFS
  [ "$files" != all ] || contents=$(grep -H '' ./*.json 2>/dev/null) || true
}

# start VM_ID HOSTNAME MIGRATING [MAC…]: an address for each NIC in each of its networks, or none at all. MIGRATING is true, false, or empty.
start() {
  id=$1 hostname=$2 migrating=$3
  shift 3
  [ $# -gt 0 ] || set -- "${IPPOOL_MAC:-}"

  # A caller that still uses the variable's former name would silently get the network "default".
  [ -n "${IPPOOL_VM_NETWORK:-}" ] || [ -z "${IPPOOL_NETWORK:-}" ] ||
    fail 'IPPOOL_NETWORK is a setting of the server: rename it to IPPOOL_VM_NETWORK, or set both' 2
  number=0 all_networks=''
  for mac; do # replaces each MAC with the fields of its NIC
    shift
    number=$((number + 1)) networks=${IPPOOL_VM_NETWORK:-default}
    eval "networks=\${IPPOOL_NETWORK_$number-\$networks}"
    set -- "$@" --data-urlencode "mac=$mac" --data-urlencode "networks=$networks"
    all_networks=$all_networks$networks
  done
  [ -n "$all_networks" ] || return 0
  set -- "$@" --data-urlencode "vm_id=$id" --data-urlencode "hostname=$hostname" --data-urlencode "nic=${IPPOOL_NIC:-}" --data "migrating=$migrating&take_over=$take_over"

  open_vm "$id"
  was_stopped=''
  [ -z "$key" ] || [ ! -e "$key,.stop.pending" ] || was_stopped=true
  cancel_releases
  files=names
  while :; do
    report 5 start "$@"
    if [ "$verdict:$files" = more:names ]; then files=all; else wait_to_retry || break; fi
  done

  # Responses that ippool cannot take must not stop a start.
  if [ "$files:$is_offered" = all: ] && { [ "$status" = 413 ] || failed_temporarily; }; then
    files=none
    report 3 start "$@"
  fi
  [ "$verdict" = ok ] || [ -z "$was_stopped" ] || true 2>/dev/null >"./$key,.stop.pending" || true
  finish
}

# Unlike a start, an offer fails unless all is well.
offer() {
  case ${IPPOOL_RUN_DIR:-} in
    '~'* | *'$'[A-Za-z_\{]*) [ -d "$run_dir" ] || fail "nothing was offered, because IPPOOL_RUN_DIR is $IPPOOL_RUN_DIR, which no shell has expanded: write the full path" ;;
  esac
  open_folder
  [ -z "$unusable" ] || fail "$unusable: run this with the user and the IPPOOL_RUN_DIR that start the VMs. It must be a real folder that this user owns"
  [ -e note ] || exists ./*.json || check_settings

  files=all
  while :; do
    seconds_left || true
    report $((left > 5 ? left : 5)) offer
    wait_to_retry || break
  done
  finish
}

# No start has used this folder, so look for signs that the starts have other settings.
check_settings() {
  for file in "$base"/*/"${folder##*/}"/*.json; do
    case ${file#"$base"/} in *@"$boot"/*) ;; *@*/*) continue ;; esac # a folder of the former layout, from an earlier boot
    [ ! -e "$file" ] || fail "nothing was offered, because $hypervisor has no responses, but ${file%/*/*} has some.
Set IPPOOL_HYPERVISOR to the name with which the VMs are started. If several hosts share this folder, give each its own IPPOOL_RUN_DIR."
  done

  find_default_folder
  other=$default_folder${folder#"$base"}
  if ! is_own "$default_folder" || ! exists "$other"/*.json || exists ./*.json; then return; fi
  fail "nothing was offered, because $base has no responses, but the default folder has some.
If the starts use that folder, unset IPPOOL_RUN_DIR. If they no longer do, take the responses over. In $folder, run:
  cp -pu $other/* . && rm -r $other"
}

# libvirt NAME OPERATION: the XML of the domain is on stdin. It may contain passwords, so it stays here. https://libvirt.org/hooks.html
libvirt() {
  release_on=${IPPOOL_RELEASE:-stop}
  case $2:$release_on in prepare:* | migrate:* | release:stop) ;; *) return 0 ;; esac

  uuid='' macs=''
  # shellcheck disable=SC2013 # the matches are words
  for word in $(grep -oE "<uuid>[0-9A-Fa-f-]+<|<mac address=['\"][0-9A-Fa-f:]+"); do
    case $word in
      '<uuid>'*) word=${word#*>} && uuid=${uuid:-${word%<}} ;;
      address=*) macs="$macs ${word#address=?}" ;;
    esac
  done
  [ -n "$uuid" ] || fail "the definition of $1 has no UUID"

  # shellcheck disable=SC2086 # a list of words
  case $2 in
    prepare) start "$uuid" "$1" '' ${IPPOOL_MAC:-$macs} ;;
    migrate) start "$uuid" "$1" true ${IPPOOL_MAC:-$macs} ;;
    release) release "$uuid" '' stop ;;
  esac >/dev/null # libvirt would take any output for a new definition of the domain
}

case $seconds in '' | 0* | *[!0-9]*) fail "IPPOOL_SECONDS is $seconds: it must be a positive number of seconds" 2 ;; esac
case $release_on in destroy | stop | never) ;; *) fail "IPPOOL_RELEASE is $IPPOOL_RELEASE: it must be destroy, stop, or never" 2 ;; esac
case ${IPPOOL_TAKE_OVER:-0} in
  1 | true) take_over=true ;;
  0 | false) take_over='' ;;
  *) fail "IPPOOL_TAKE_OVER is $IPPOOL_TAKE_OVER: it must be 1 or 0" 2 ;;
esac
[ $# -eq 1 ] || [ -n "${2:-}" ] || usage
check_defaults
umask 077
trap '[ ! -e "$lock" ] || remove "$lock"' EXIT
trap 'exit 1' HUP INT TERM

case $#:${1:-} in
  1:offer) offer ;;
  1:--help | 1:-h) sed -n '/^$/q; 2,$s/^# \{0,1\}//p' "$0" ;;
  [23]:start) start "$2" "${3:-}" '' ;;
  [23]:migrate-begin) start "$2" "${3:-}" true ;;
  [23]:migrate-end) start "$2" "${3:-}" false ;;
  [23]:stop) if [ "$release_on" = stop ]; then release "$2" "${3:-}" stop; else open_vm "$2" && report_stop "$2"; fi ;;
  [23]:destroy)
    if [ "$release_on" != never ]; then
      release "$2" "${3:-}" destroy
    else
      open_vm "$2"
      ! has_responses "${3:-}" || forget_responses
      report_stop "$2"
    fi
    ;;
  4:*) case $3 in begin | end) libvirt "$1" "$2" ;; *) usage ;; esac ;; # libvirt passes NAME OPERATION begin|end -
  *) usage ;;
esac
