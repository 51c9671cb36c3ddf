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
# IPPOOL_RELEASE     when to release: destroy (default; under libvirt, once the domain is undefined), stop, or never
# IPPOOL_VM_NETWORK  networks by ID, name, or CIDR; default: default. v4,v6 is an address in each; dmz+dmz2 is one, in the first with room.
# IPPOOL_NETWORK_2, IPPOOL_NETWORK_3 …  the same for later interfaces of a libvirt domain; default IPPOOL_VM_NETWORK; empty for none
# IPPOOL_NIC         name of the NIC, if the VM has several
# IPPOOL_MAC         MAC address of the NIC; auto derives one from the address, which `start` prints as MAC
# IPPOOL_HYPERVISOR  name of this hypervisor, default its host name. It must be unique.
# IPPOOL_TAKE_OVER   1 starts a VM that another host has started and not stopped, as after that host has crashed
# IPPOOL_RUN_DIR     folder for the saved responses; default /var/lib/ippool-vm-hook, or ~/.ippool-hook for other users than root
# IPPOOL_DOMAIN_DIR  folder in which libvirt defines its domains; default /etc/libvirt/qemu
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
# The hardware's ID outlasts a new installation, and differs between clones.
read -r machine 2>/dev/null </sys/class/dmi/id/product_uuid || read -r machine 2>/dev/null </etc/machine-id || machine=''
# The hook works inside its folder, so relative paths become absolute.
case ${IPPOOL_CACERT:-} in '' | /*) cacert=${IPPOOL_CACERT:-} ;; *) cacert=$PWD/$IPPOOL_CACERT ;; esac
case ${IPPOOL_DOMAIN_DIR:-} in '' | /*) domain_dir=${IPPOOL_DOMAIN_DIR:-/etc/libvirt/qemu} ;; *) domain_dir=$PWD/$IPPOOL_DOMAIN_DIR ;; esac
case ${IPPOOL_RUN_DIR:-} in
  '' | /run/ippool-vm-hook) run_dir='' ;; # the former default, which older settings files spell out
  /*) run_dir=$IPPOOL_RUN_DIR ;;
  *) run_dir=$PWD/$IPPOOL_RUN_DIR ;;
esac

unusable='' # why the hook cannot use its folder
adopted=''  # the files that this call has copied from a folder of the former layout
key=''      # the VM's part of a file name; empty if the VM can have no files
kind=vm     # or domain, in a call by libvirt
locks=''    # the files that exist while this process releases VMs
spent=0     # milliseconds
backoff=1
folder='' defined='' resumes='' is_arriving='' has_waited=''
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
#   HOST/.vms,MACHINE_ID,BOOT_ID/      the VMs that were started in that boot, and not stopped: VM_ID,vm, or under libvirt UUID,domain
#   HOST/.vms,MACHINE_ID,stopped/      UUID,domain for each domain that was still defined when it stopped
# HOST and URL are percent-encoded. The URL keeps the addresses of one service from being offered to another.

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
  make_folder "$base" "$hypervisor" "${url%/}"
  [ -z "$unusable" ] || return 0
  host_name=${folder%/*}
  host_name=${host_name##*/}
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

# open_vm VM_ID: opens the folder, and sets $key.
open_vm() {
  [ -n "$folder" ] || open_folder
  open_states
  case $1 in .* | *[/,]* | *"$lf"*) return ;; esac # ippool refuses such an ID
  [ -n "$unusable" ] || key=$1
  case $key in # ippool ignores the case of a UUID
    *[!0-9A-Fa-f-]* | *-*-*-*-*-*) ;;
    ????????-????-????-????-????????????) case $key in *[A-F]*) key=$(printf %s "$key" | tr A-F a-f) ;; esac ;;
  esac
}

# The states of the VMs

running=../.vms,$machine,$boot
stopped=../.vms,$machine,stopped

# Only a call for a VM creates these folders, because a timer may have a newer copy of this script than the starts.
open_states() {
  if [ -n "$unusable" ] || [ -d "$running" ]; then return; fi
  if exists ../.vms,*; then set --; else set -- *.json; fi
  mkdir -p "$running" "$stopped" 2>/dev/null || return 0

  # Release 2.0.0 has kept no states, so any VM with a response may run. Only the present boot in a name shows that libvirt has started it.
  for file; do
    if [ -e "${file%%,*},.stop.pending" ] || [ -e "$file.stop.pending" ]; then continue; fi
    case $kind:$file in
      *:'*.json' | *,copy.json) ;;
      domain:*,boot="${boot%%-*}".json) true 2>/dev/null >"$running/${file%%,*},domain" || true ;;
      *) true 2>/dev/null >"$running/${file%%,*},vm" || true ;;
    esac
  done
}

is_running() {
  [ -e "$running/$1,vm" ] || [ -e "$running/$1,domain" ]
}

# Prints the UUID of each domain that libvirt defines. It fails if a file has vanished meanwhile, as when a domain is renamed.
# A hook must not call virsh, which can deadlock.
definitions() {
  [ -r "$domain_dir" ] || [ ! -e "$domain_dir" ] || return
  set -- "$domain_dir"/*.xml
  [ "$1" = "$domain_dir/*.xml" ] || grep -h '<uuid>' "$@" 2>/dev/null || [ $? -eq 1 ]
}

# is_defined UUID: the first call reads the definitions. In doubt, a domain is defined, and a later call looks again.
is_defined() {
  [ -n "$defined" ] || defined=$(definitions && echo .) || defined=unknown
  case $defined in unknown | *"$1"*) ;; *) return 1 ;; esac
}

# catch_up [STAMP]: leaves markers for the calls that never come: the stop of a VM that a reboot has ended, and the release of an undefined domain.
# A cloned disk has the states of another machine, whose guests may still run, so those are left alone.
catch_up() {
  if [ -n "$unusable" ] || [ ! -d "$stopped" ]; then return; fi
  for earlier in ../.vms,"$machine",*; do
    case $earlier in "$running" | "$stopped") continue ;; esac
    for state in "$earlier"/*,vm "$earlier"/*,domain; do
      [ -e "$state" ] || continue
      state=${state##*/}
      true 2>/dev/null >"./${state%,*},.stop.pending" || true
      case $state in *,domain) true 2>/dev/null >"$stopped/$state" || true ;; esac
    done
    rm -rf "$earlier"
  done

  if [ "$release_on" = never ] || [ ! -r "$domain_dir" ]; then return; fi
  # libvirt replaces a file to change it, so nothing is new while the stamp is newer than libvirt's folder.
  # shellcheck disable=SC3013 # dash, bash, and BusyBox have -nt
  if [ -n "${1:-}" ] && [ "$1" -nt "$domain_dir" ]; then return; fi
  [ -z "${1:-}" ] || true 2>/dev/null >"$1" || true
  for state in "$stopped"/*; do
    [ -e "$state" ] || continue
    vm=${state##*/}
    vm=${vm%,*}
    if is_defined "$vm" || is_running "$vm"; then continue; fi
    leave_markers stop.pending ../*/"$vm",*,*.json # this call may use another URL than the starts
    forget_responses "$vm" stop.pending "$state"
  done
  [ "$defined" != unknown ] || remove "${1:-}"
}

# Requests

# send SECONDS ROUTE CURL_ARGUMENT…: makes one attempt. Sets its HTTP $status, and obeys the answer.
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

  status=000
  set -- "${answer##*"$lf"}"
  case $1 in
    ???\ *.??????)
      time=${1#* }
      spent=$((spent + ${time%.*} * 1000 + 1${time#*.} / 1000 - 1000))
      [ "$curl_code" -ne 0 ] || status=${1% *}
      ;;
  esac

  # The texts wait for `finish`, because only those of the last attempt count.
  output='' reason='' is_offered='' is_released='' is_arriving='' departed=''
  [ "$curl_code" -eq 0 ] || answer=''
  obey "$answer"
  for vm in $departed; do
    if [ -d "$running" ] && ! exists ../.vms,*,"$boot/$vm",*; then forget_responses "$vm"; fi
  done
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

# add_variable NAME=VALUE: the caller passes the output to eval, so it may contain only known names, and addresses or numbers.
add_variable() {
  name=${1%%=*} value=${1#*=}
  case $value in \'*\') value=${value#\'} value=${value%\'} ;; esac
  case ${name%_[1-9]*} in IP | GATEWAY | PREFIX_LENGTH | NETWORK | MAC | FIXED_MAC) ;; *) return 0 ;; esac
  case $name in *[!A-Z0-9_]*) not_from_ippool ;; esac
  case $value in *[!0-9A-Fa-f.:/]*) not_from_ippool ;; esac
  output=$output$1$lf
}

# take_order ORDER TEXT
take_order() {
  case $1 in
    set) add_variable "$2" ;;
    say) [ "$route" != offer ] || output=$output$2$lf ;;
    fail) reason=$2 ;;
    offered) is_offered=true ;;
    released) is_released=true ;;
    arriving) is_arriving=true ;;
    # The VM is recorded for another host. Restored data may be wrong, so the files of a VM that runs here stay.
    elsewhere) case $2 in .* | *[!A-Za-z0-9._:@+~{}-]*) ;; *) departed="$departed $2" ;; esac ;;
  esac
}

# Prints the outcome of the last attempt, and fails if that has.
finish() {
  case $verdict:$status:$curl_code in
    more:*) reason=${reason:-"$url did not take the saved responses: upgrade the service before the hook"} ;;
    :000:60 | :000:77) fail "cannot verify the certificate of $url: set IPPOOL_CACERT to a readable file with its CA certificate, and check its host names and expiry" ;;
    :000:*) fail "no response from $url" ;;
    :2??:*) not_from_ippool ;;
    :40[45]:*) fail "$url has no routes for this hook: check IPPOOL_URL, and upgrade the service before the hook" ;;
    :*) fail "status $status from $url" ;;
  esac

  # A timer may have a newer copy of this script than the calls that stop the VMs, so an offer leaves the adopted files.
  [ "$route" = offer ] || [ -n "$unusable" ] || remove "$adopted"
  printf %s "$warnings" >&2
  [ "$verdict" = ok ] || fail "${reason:-status $status from $url}"
  printf %s "$output"
  [ -z "$reason" ] || fail "$reason"
}

# Releases

# Deletes the locks of processes that have died, and sets $busy to the VMs whose release another process is sending.
find_busy() {
  busy=' '
  for file in ../*.release; do
    pid=${file##*,}
    case $file in
      '../*.release' | *,"$boot,$$".release) continue ;;
      *,"$boot",*) if kill -0 "${pid%.release}" 2>/dev/null; then busy="$busy${file%%,*} " && continue; fi ;;
    esac
    remove "$file"
  done
}

# Repeats the releases and stops that earlier calls have left undone, in as few requests as their URLs allow. Each lock comes first, so that
# a start of the VM either is seen here, or waits for the request.
send_pending() {
  [ -z "$unusable" ] || return 0
  set -- *.pending
  find_busy
  batch='' own_locks=$locks
  for marker; do
    vm=${marker%%,*}
    case $busy../$key\  in *" ../$vm "*) continue ;; esac
    [ -e "$marker" ] || continue
    true 2>/dev/null >"../$vm,$boot,$$.release" || continue
    locks=$locks$lf../$vm,$boot,$$.release
    if is_running "$vm"; then remove "./$marker"; elif [ -e "$marker" ]; then batch=$batch/$marker; fi
    [ ${#batch} -lt 4500 ] || send_batch || return 0
  done
  send_batch || true
}

# The answer deletes the markers that are done. After a loss, ippool may defer some.
send_batch() {
  verdict=ok
  [ -z "$batch" ] || send_release 2 --data-urlencode "pending=${batch#/}" 2>/dev/null
  remove "${locks#"$own_locks"}"
  batch='' locks=$own_locks
  [ "$verdict" = ok ] || [ "$verdict" = more ]
}

# send_release SECONDS CURL_ARGUMENT…
send_release() {
  limit=$1
  shift
  inspect_folder
  send "$limit" release --get --request DELETE --data-urlencode "note=$note" "$@"
}

# A release would free the address that this start gets. So remove the VM's markers, and wait for each process that is sending one.
# At the deadline, remove its lock, which tells it to make no further attempt.
cancel_releases() {
  while [ -n "$key" ]; do
    if exists ../*/"$key",*.pending; then
      has_stopped=true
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

# leave_markers SUFFIX RESPONSE…: sets $markers, and $saved_names to the names of the responses, with a slash before each.
leave_markers() {
  markers='' saved_names='' ending=$1
  shift
  for file; do
    [ -e "$file" ] || continue
    [ ${#saved_names} -gt 4000 ] || saved_names=$saved_names/$file
    if true 2>/dev/null >"./$file.$ending"; then markers=$markers$lf$file.$ending; fi
  done
}

# forget_responses VM_ID [SUFFIX [PATHS]]: also removes these paths. A stop leaves the responses of the addresses that a user has allocated.
forget_responses() {
  ended=${3:-}
  if [ "${2:-}" = stop.pending ]; then
    ended=$ended$lf$(grep -ls '"ippool/hook":"allocated"' ../*/"$1",*.json) || true
  else
    for file in ../*/"$1",*.json; do ended=$ended$lf$file; done
  fi
  remove "$ended"
  [ -z "$adopted" ] || remove "$(printf '%s\n' "$adopted" | grep -F "/$1,")" # or the next call would copy them again
}

# release VM_ID IP stop|destroy, after open_vm
release() {
  if [ "$3" = stop ]; then suffix=stop.pending; else suffix=pending; fi
  lock=${key:+../$key,$boot,$$.release}
  true 2>/dev/null >"$lock" || lock=''
  locks=$lock

  # The files go first, or a hook that is killed after the release would leave them to be offered.
  markers='' saved_names='' states=$running/$key,vm$lf$running/$key,domain
  if has_responses "$2"; then
    leave_markers "$suffix" "$key",*,*.json
    forget_responses "$key" "$suffix" "$states"
  elif [ -z "$2" ] && is_running "$key"; then
    remove "$states"
  fi

  catch_up
  while :; do
    send_pending
    if [ "$3" = stop ]; then
      send_release 5 --data-urlencode "vm_id=$1" ${2:+--data-urlencode "ip=$2"} --data command=stop --data-urlencode "saved=$saved_names"
    else
      send_release 5 --data-urlencode "vm_id=$1" ${2:+--data-urlencode "ip=$2"} --data command=destroy
    fi
    wait_to_retry || break
    if [ -n "$lock" ] && [ ! -e "$lock" ]; then
      warn "$1 is starting again, so it keeps its addresses"
      return
    fi
  done

  # The VM may have got this IP after its last start.
  if [ -n "$is_released" ] && has_responses; then forget_responses "$key" '' "$states"; fi
  if [ "$verdict" = ok ]; then
    remove "$markers$lf$lock"
    locks=''
  elif [ -n "$markers" ]; then
    warn "this host's next call repeats the release of $1"
    if [ "$verdict" = more ]; then warn "$reason" && return; fi
  fi
  finish
}

# report_stop VM_ID [arrived], after open_vm: makes one short attempt, and never fails, because the VM keeps its addresses either way.
report_stop() {
  id=$1 stop=,${2:-}.stop.pending
  case $id in *[/,]*) return ;; esac # ippool refuses such an ID, and would take a part of it for another VM's
  set -- "$key",*,boot=*.json
  [ -e "$1" ] || set --
  ! is_running "$key" || remove "$running/$key,vm$lf$running/$key,domain"
  catch_up

  send_release 2 --data-urlencode "pending=$id$stop" ${1:+--data-urlencode "saved=$(printf /%s "$@")"} 2>/dev/null
  if [ -n "$is_released" ] && has_responses; then forget_responses "$key"; fi # the VM has migrated
  if [ "$verdict" = ok ]; then
    send_pending
    return 0
  fi

  [ -z "$key" ] || true 2>/dev/null >"./$key$stop" || true
  warn "$url has not recorded that $id has stopped${reason:+ ($reason)}. Until this host's next call repeats that, another host may refuse to start it"
}

# Starts and offers

# report SECONDS ROUTE CURL_ARGUMENT…: makes one attempt, with the files as they are now. If $files is none, it lists none of them.
report() {
  listing=''
  [ -n "$unusable" ] || [ "$files" = none ] || list_files
  inspect_folder

  send "$@" --data-urlencode "note=$note" --data-urlencode "folder=$folder" --data-urlencode "other=$other" \
    --data-urlencode "unusable=$unusable" --data "files=$files&boot=$boot&release=$release_on" \
    --header 'Content-Type: text/plain' --data-binary @- <<EOF

$listing
EOF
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
  set -- "$@" --data-urlencode "vm_id=$id" --data-urlencode "hostname=$hostname" --data-urlencode "nic=${IPPOOL_NIC:-}" --data "migrating=$migrating&take_over=$take_over&kind=$kind&resumes=$resumes"

  open_vm "$id"
  catch_up "$running/checked"
  was_running=true has_stopped=''
  is_running "$key" || was_running=''
  # Without its state, a running domain would pass for a stopped one.
  [ -z "$key" ] || true 2>/dev/null >"$running/$key,$kind" || remove "$stopped/$key,domain"
  cancel_releases

  files=names has_sent_contents=''
  while :; do
    [ -n "$wanted" ] || send_pending
    report 5 start "$@" --data "stopped=$has_stopped"
    if wants_more; then has_sent_contents=true; else wait_to_retry || break; fi
  done

  # Responses that ippool cannot take must not stop a start.
  if [ -z "$is_offered" ] && { [ "$status" = 413 ] || { [ -n "$has_sent_contents" ] && failed_temporarily; }; }; then
    files=none
    report 3 start "$@" --data "stopped=$has_stopped"
  fi

  # The VM will not boot, but ippool may have recorded the start.
  if [ "$verdict" != ok ] && [ -n "$key" ] && [ -z "$was_running$migrating" ]; then
    remove "$running/$key,$kind"
    if [ -n "$has_stopped" ] || failed_temporarily; then true 2>/dev/null >"./$key,.stop.pending" || true; fi
  fi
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

  catch_up
  files=names
  while :; do
    if [ -z "$wanted" ]; then
      send_pending
      # ippool rewrites the responses that a power failure has torn.
      wanted=$(grep -sL '}]}$' ./*.json) || true
    fi
    seconds_left || true
    report $((left > 5 ? left : 5)) offer
    wants_more || wait_to_retry || break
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

# libvirt: https://libvirt.org/hooks.html

# Sets $uuid and $macs from the XML on stdin. It may contain passwords, so it stays here.
read_domain() {
  uuid='' macs=''
  # shellcheck disable=SC2013 # the matches are words
  for word in $(grep -oE "<uuid>[0-9A-Fa-f-]+<|<mac address=['\"][0-9A-Fa-f:]+"); do
    case $word in
      '<uuid>'*) word=${word#*>} && uuid=${uuid:-${word%<}} ;;
      address=*) macs="$macs ${word#address=?}" ;;
    esac
  done
  [ -n "$uuid" ] || fail "the definition of $1 has no UUID"
}

# start_domain NAME MIGRATING
start_domain() {
  read_domain "$1"
  # shellcheck disable=SC2086 # a list of words
  start "$uuid" "$1" "$2" ${IPPOOL_MAC:-$macs}
}

# end_domain NAME REASON: libvirt names the reason since 10.5. A domain without a state stays allocated until it has run again.
end_domain() {
  read_domain "$1"
  open_vm "$uuid"
  keeps='' is_lasting='' arrived=''
  # A saved state outlasts the definition, unless it is that of `virsh managedsave`. A domain that has failed to wake is still saved.
  if [ "$2" = saved ] || has_flag wake; then
    keeps=true
    [ -e "/var/lib/libvirt/qemu/save/$1.save" ] || is_lasting=true
  fi
  case $release_on:$2 in never:*) keeps=true is_lasting=true ;; *':from snapshot') keeps=true ;; esac
  ! has_flag here || arrived=arrived
  for each in wake live cold here; do ! has_flag $each || remove "$flag.$each"; done

  if [ -z "$is_lasting" ] && is_defined "$uuid"; then
    [ -z "$key" ] || true 2>/dev/null >"$stopped/$key,domain" || true
    [ "$release_on" = stop ] || keeps=true
  elif [ -n "$key" ] && [ -e "$stopped/$key,domain" ]; then
    remove "$stopped/$key,domain"
  fi
  if [ -n "$keeps" ]; then report_stop "$uuid" "$arrived"; else release "$uuid" '' stop; fi
}

# A start is several calls. Flags tell the later ones that the domain wakes from a saved state, migrates live, has moved here while it was
# stopped (cold), or runs here although ippool has not recorded that move.
set_flag() {
  [ -n "$unusable" ] || true 2>/dev/null >"$flag.$1" || true
}

has_flag() {
  [ -z "$unusable" ] && [ -e "$flag.$1" ]
}

# libvirt NAME OPERATION REASON
libvirt() {
  case $2 in restore | migrate | prepare | started | release) ;; *) return 0 ;; esac
  kind=domain flag=$running/$1
  open_folder
  open_states

  case $2 in
    restore) set_flag wake ;;
    migrate) set_flag live ;;
    prepare)
      ! has_flag wake || resumes=true
      if has_flag live; then start_domain "$1" true; else start_domain "$1" ''; fi
      [ -z "$is_arriving" ] || has_flag live || set_flag cold
      ;;
    # Only now does a domain leave its former host, where it might still have run. libvirt kills the guest if this call fails.
    started)
      ! has_flag cold || (start_domain "$1" false) || set_flag here
      if has_flag wake || has_flag cold; then remove "$flag.wake$lf$flag.cold"; fi
      ;;
    release) end_domain "$1" "$3" ;;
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
trap 'remove "$locks"' EXIT
trap 'exit 1' HUP INT TERM

case $#:${1:-} in
  1:offer) offer ;;
  1:--help | 1:-h) sed -n '/^$/q; 2,$s/^# \{0,1\}//p' "$0" ;;
  [23]:start) start "$2" "${3:-}" '' ;;
  [23]:migrate-begin) start "$2" "${3:-}" true ;;
  [23]:migrate-end) start "$2" "${3:-}" false ;;
  [23]:stop)
    open_vm "$2"
    if [ "$release_on" = stop ]; then release "$2" "${3:-}" stop; else report_stop "$2"; fi
    ;;
  [23]:destroy)
    open_vm "$2"
    if [ "$release_on" != never ]; then
      release "$2" "${3:-}" destroy
    else
      ! has_responses "${3:-}" || forget_responses "$key"
      report_stop "$2"
    fi
    ;;
  4:*) case $3 in begin | end) libvirt "$1" "$2" "$4" ;; *) usage ;; esac ;; # libvirt passes NAME OPERATION begin|end REASON
  *) usage ;;
esac
