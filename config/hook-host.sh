#!/bin/sh
# Prepares a host for vm-hook.sh, and runs its timers. Keep it in ippool's folder config/, because it uses the files beside it.
#
# As root:
#   hook-host.sh settings [USER]       writes /etc/ippool-hook.env for the user who starts the VMs; default: root
#   hook-host.sh install libvirt       lets libvirt call vm-hook.sh with these settings
#   hook-host.sh install offer-timer   lets cron run `offer` every minute
#   hook-host.sh install leak-timer    lets cron run `end-leaks` every minute
#   hook-host.sh update [--dry-run]    replaces the copies for libvirt and cron with this version; `ippool setup upgrade` runs it
#
# As the owner of the settings:
#   hook-host.sh offer                 runs `vm-hook.sh offer` with the settings
#   hook-host.sh end-leaks [--most]    releases the VMs that have been gone for ten minutes; most of the host's VMs only with --most
#
# Besides the variables of vm-hook.sh, the settings may have:
#
# IPPOOL_LIST_COMMAND   prints the IDs of all VMs, also stopped ones, or fails; default: virsh, for qemu:///system
# IPPOOL_GRACE_SECONDS  how long a VM must be gone; default 600
#
# Requires curl 7.71 or later. Exit codes: 0 success, 1 failure, 2 invalid usage.
set -eu
export LC_ALL=C

settings=/etc/ippool-hook.env
hooks=/etc/libvirt/hooks
timers=/etc/cron.d
timer_copies=/usr/local/lib/ippool-hook
# Links stay unresolved, so that a timer follows a link to the current version.
config=$(CDPATH='' cd "$(dirname "$0")" && pwd)
self=$config/${0##*/}
are_settings_read=false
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
  fail 'usage: hook-host.sh settings [USER] | install libvirt|offer-timer|leak-timer | update [--dry-run] | offer | end-leaks [--most]' 2
}

require_root() {
  [ "$(id -u)" = 0 ] || fail 'run this command as root'
  PATH=$PATH:/usr/sbin:/sbin
}

require_files() {
  for name; do
    [ -f "$config/$name" ] || fail "$config/$name is missing: copy ippool's whole folder config/ to this host"
  done
}

# Prints a text as one word of the shell.
quoted() {
  printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"
}

# replace_file PATH MODE: takes the content from stdin. A script that is running keeps its former text, and cron skips the hidden draft.
replace_file() {
  draft=${1%/*}/.${1##*/}.new
  cat >"$draft"
  chmod "$2" "$draft"
  sync "$draft" 2>/dev/null || sync
  mv -f "$draft" "$1"
}

# The settings

write_settings() {
  id -u -- "$1" >/dev/null 2>&1 || fail "the user $1 does not exist: name the user who starts the VMs"
  [ ! -e "$settings" ] || fail "$settings exists already: edit it, or delete it first"

  umask 077
  cat >"$settings" <<END
# The variables of vm-hook.sh; see docs/reference/generic-hook.md. Never change IPPOOL_HYPERVISOR while guests run.
export IPPOOL_URL=http://127.0.0.1:8080
export IPPOOL_TOKEN=
export IPPOOL_CACERT=
export IPPOOL_VM_NETWORK=default
export IPPOOL_HYPERVISOR=$(quoted "$(uname -n)")
END
  chown -- "$1" "$settings"
  echo "Wrote $settings. Edit its values before you start a VM."
}

# Sets $owner to the user who starts the VMs.
find_owner() {
  [ -f "$settings" ] || fail "$settings is missing: as root, run $self settings"
  owner=$(stat -L -c %U "$settings")
}

# Takes the variables only from the file, as libvirt and cron do. A terminal may have an admin's token, or another server's URL.
read_settings() {
  find_owner
  # The file can contain commands, so nobody else may run it, least of all root.
  # shellcheck disable=SC3067 # dash, bash, and BusyBox have -O
  [ -O "$settings" ] || fail "$settings belongs to $owner: run this command as that user"
  # The shell would add the carriage return to each value. libvirt's wrapper reads the file too, so the file itself must change.
  if grep -q "^[^#][^#]*$(printf '\r')\$" "$settings"; then
    fail "$settings has Windows line ends: run sed -i 's/\\r\$//' $settings"
  fi

  # shellcheck disable=SC2046 # the names are a list of words
  unset $(env | sed -n 's/^\(IPPOOL_[A-Z0-9_]*\)=.*/\1/p')
  set +eu
  # shellcheck source=/dev/null
  . "$settings"
  set -eu
  url=${IPPOOL_URL:-http://127.0.0.1:8080}
  are_settings_read=true
}

# refuse_former_name OLD NEW: fails if the settings or libvirt's wrapper have only the name that a variable had before 2.0.0.
refuse_former_name() {
  # The settings may include other files, so only their values are certain.
  if $are_settings_read && eval "[ -n \"\${$1:-}\" ] && [ -z \"\${$2:-}\" ]"; then
    file=$settings
  else
    file=$(grep -ls "^[^#]*$1=[^[:space:]]" "$settings" "$hooks/qemu" | head -n 1)
    if [ -z "$file" ] || grep -qs "^[^#]*$2=[^[:space:]]" "$settings" "$hooks/qemu"; then return; fi
  fi
  fail "$file sets $1, which this version's scripts no longer read: rename it to $2, and repeat this command"
}

# With such a name, every start would fail, or the VMs would be recorded under another host name.
refuse_former_names() {
  refuse_former_name IPPOOL_HOST IPPOOL_HYPERVISOR
  refuse_former_name IPPOOL_NETWORK IPPOOL_VM_NETWORK
}

# request METHOD PATH SECONDS TYPE BODY: sets $status and $body, or fails without a response. Neither the body nor the token is an argument of
# curl: a list can be too long, and ps would show the token.
request() {
  method=$1
  shift
  body=$(printf %s "$4" | curl --disable --silent --show-error --noproxy '*' --max-time "$2" --write-out '%{http_code}' \
    ${IPPOOL_CACERT:+--cacert "$IPPOOL_CACERT"} --header "Content-Type: $3" --header "Accept: $3" --header @/dev/fd/3 \
    --request "$method" --data-binary @- "${url%/}/api/v1/$1" 3<<END
${IPPOOL_TOKEN:+Authorization: Bearer $IPPOOL_TOKEN}
END
  ) || return
  status=${body#"${body%???}"}
  body=${body%???}
}

# libvirt

# Whether libvirt's hook is a wrapper that this script has installed.
is_our_wrapper() {
  grep -qs "^# The libvirt wrapper of ippool's generic hook" "$hooks/qemu"
}

# Whether libvirt runs a copy of vm-hook.sh with the settings, through our wrapper or an edited one.
has_wrapper() {
  [ -f "$hooks/vm-hook.sh" ] && grep -qs "^[^#]*$settings" "$hooks/qemu"
}

# The hook needs a service of its own version. This request names no VM, so it changes nothing, and 2.0.0 refuses its parameter.
ask_service() {
  request DELETE 'hook/release?host=none&pending=&saved=' 5 text/plain '' 2>/dev/null || status='' body=''
  case $status:$body in
    200:'ippool '* | 40[13]:'ippool '* | 429:'ippool '* | 5??:'ippool '*) ;;
    40[0345]:*) fail "the service at $url does not know this version's hook: check IPPOOL_URL, or upgrade the service, and repeat this command" ;;
    *) return 1 ;;
  esac
}

install_libvirt() {
  require_files vm-hook.sh libvirt/wrapper.sh
  find_owner
  [ "$owner" = root ] || fail "$settings belongs to $owner, but libvirt runs its hooks as root: check the file, and give it to root"
  [ ! -e "$hooks/qemu.d/ippool" ] || fail "this host has the agent's hook, $hooks/qemu.d/ippool, and must not have both"
  if [ -e "$hooks/qemu" ] && ! is_our_wrapper; then
    fail "$hooks/qemu exists: move any variables in it to $settings, and any commands that are not ippool's to a script in $hooks/qemu.d. Then delete it"
  fi
  read_settings
  refuse_former_names
  ask_service || warn "the service at $url does not respond, and no VM can start without it"

  umask 022
  mkdir -p "$hooks"
  replace_file "$hooks/vm-hook.sh" 755 <"$config/vm-hook.sh"
  replace_file "$hooks/qemu" 700 <"$config/libvirt/wrapper.sh"

  # libvirt looks for new hooks only when it starts. Its guests keep running.
  for unit in libvirtd virtqemud; do
    if systemctl is-active --quiet $unit 2>/dev/null; then systemctl restart $unit; fi
  done
  echo "Installed $hooks/qemu."
  [ -d /run/systemd/system ] || warn 'restart libvirt, or it does not call the hook'
}

# update_copy SOURCE NAME MODE [--dry-run]
update_copy() {
  if cmp -s "$config/$1" "$hooks/$2"; then return; fi
  read_settings
  refuse_former_names
  ask_service || fail "the service at $url does not respond, and may be older than this hook: start it, and repeat this command"

  echo "Replace $hooks/$2"
  [ -n "$4" ] || replace_file "$hooks/$2" "$3" <"$config/$1"
}

# Prints nothing if there is nothing to do. libvirt opens its hook anew for each call, so it needs no restart.
update() {
  if has_wrapper || [ -d "$timer_copies" ]; then refuse_former_names; fi
  [ ! -d "$timer_copies" ] || copy_for_timers "$1"
  has_wrapper || return 0
  require_files vm-hook.sh libvirt/wrapper.sh
  update_copy vm-hook.sh vm-hook.sh 755 "$1"
  if is_our_wrapper; then update_copy libvirt/wrapper.sh qemu 700 "$1"; fi
}

# The timers

# is_protected PATH: whether only root and $owner can change the file, or replace a folder or a link on the way to it.
is_protected() {
  for path in "$1" "$(readlink -f "$1")"; do
    while [ -n "$path" ]; do
      # In a sticky folder, such as /tmp, only its owner can replace a file.
      exposed=$(find "$path" -prune \( ! -user root ! -user "$owner" -o ! -type l \( -perm -020 -o -perm -002 \) ! \( -type d -perm -1000 \) \))
      [ -z "$exposed" ] || return 1
      path=${path%/*}
    done
  done
}

# copy_for_timers [--dry-run]
copy_for_timers() {
  require_files hook-host.sh vm-hook.sh
  for name in hook-host.sh vm-hook.sh; do
    if cmp -s "$config/$name" "$timer_copies/$name"; then continue; fi
    echo "Replace $timer_copies/$name"
    [ -n "$1" ] || replace_file "$timer_copies/$name" 755 <"$config/$name"
  done
}

# Sets $script to what cron runs. Whoever can change that can act as $owner, so from another user's checkout, it is a copy.
choose_timer_script() {
  script=$self
  if is_protected "$self" && { [ ! -e "$config/vm-hook.sh" ] || is_protected "$config/vm-hook.sh"; }; then return; fi

  (umask 022 && mkdir -p "$timer_copies")
  copy_for_timers '' >/dev/null
  script=$timer_copies/hook-host.sh
  echo "Other users can change $config, so the timer runs copies in $timer_copies. After an upgrade, run: $self update"
}

# install_timer NAME COMMAND REDIRECTION: first runs the command once, as cron will.
install_timer() {
  find_owner
  refuse_former_names
  file=$timers/$1
  [ -d "$timers" ] || fail "$timers is missing: install cron, or let another timer run $self $2 as $owner every minute"
  if [ -e "$file" ] && grep -qvE "^\* \* \* \* \* .*hook-host\.sh' .* logger -t ippool\$" "$file"; then
    fail "$file has lines that this script did not write: move any variables to $settings, and any jobs that are not ippool's to another file. Then delete it"
  fi

  choose_timer_script
  case $script in *%* | *"$lf"*) fail "cron cannot run $script: move ippool to a folder without % and line breaks" ;; esac
  job="$(quoted "$script") $2"
  if [ "$owner" = root ]; then sh -c "$job"; else su -s /bin/sh -c "$job" "$owner"; fi ||
    fail 'the timer is not installed, because its first run has failed'
  printf '* * * * * %s %s %s | logger -t ippool\n' "$owner" "$job" "$3" | replace_file "$file" 644

  echo "Installed $file. Its log is in: journalctl -t ippool"
  grep -qsxE 'crond?' /proc/[0-9]*/comm || warn 'cron is not running'
}

# Under libvirt, the offer comes from the same script as the starts.
offer() {
  read_settings
  if has_wrapper; then exec "$hooks/vm-hook.sh" offer; fi
  require_files vm-hook.sh
  exec "$config/vm-hook.sh" offer
}

# Prints each word of stdin as a string of JSON, with commas between them.
json_strings() {
  tr -s '[:space:]' '\n' | sed -e '/^$/d' -e 's/[\\"]/\\&/g' -e 's/.*/"&"/' | sed '$!s/$/,/'
}

# print_texts NAME: prints the string, or the array of strings, that a member of $body has.
print_texts() {
  string='"([^"\\]|\\.)*"'
  printf '%s\n' "$body" | grep -oE "\"$1\":\[?($string,)*$string(]|,|})" | grep -oE "$string:?" |
    sed -e '/:$/d' -e 's/^"//' -e 's/"$//' -e 's/\\\(.\)/\1/g'
}

# end_leaks SPARE_MOST: a listing can be wrong without failing, as on a rebuilt host. So unless the user vouches for it, the service
# releases nothing while most of the host's VMs are missing.
end_leaks() {
  read_settings
  # libvirt's list lacks the domains that are saved or not defined yet. The hook knows those, and releases the others with any call.
  if $1 && has_wrapper && [ -z "${IPPOOL_LIST_COMMAND:-}" ]; then offer >/dev/null; fi

  grace=${IPPOOL_GRACE_SECONDS:-600}
  case $grace in *[!0-9]* | 0?*) fail "IPPOOL_GRACE_SECONDS is $grace: it must be a number of seconds" 2 ;; esac
  listing=${IPPOOL_LIST_COMMAND:-virsh --readonly --connect qemu:///system list --all --uuid}
  ids=$(sh -ec "$listing") || fail "no address is released, because this command has failed: $listing
To use another one, set IPPOOL_LIST_COMMAND in $settings"

  host=$(printf '%s\n' "${IPPOOL_HYPERVISOR:-$(uname -n)}" | json_strings)
  live=$(printf '%s\n' "$ids" | json_strings)
  claims="\"complete\":true,\"allow_empty\":true,\"spare_most\":$1,\"grace_seconds\":$grace,\"dry_run\":false"
  request POST reconcile 50 application/json "{\"host\":$host,$claims,\"live\":[$live]}" || fail "no response from $url"

  case $status:$body in
    200:*'"missing":['*) ;;
    *'"error":"'*) fail "$(print_texts error)" ;;
    *) fail "the response from $url, with status $status, is not from ippool: check IPPOOL_URL, and that the service runs" ;;
  esac
  print_texts warnings | sed 's/^/ippool: warning: /' >&2
  printf '%s\n' "$body" | tr '{' '\n' | sed -n 's/.*"ip":"\([^"]*\)","vm_id":"\(.*\)","nic":.*"released":true.*/Released \1 of \2/p'
}

case $#:${1:-}:${2:-} in
  1:settings: | 2:settings:?*) require_root && write_settings "${2:-root}" ;;
  2:install:libvirt) require_root && install_libvirt ;;
  2:install:offer-timer) require_root && install_timer ippool-offer offer '2>&1 >/dev/null' ;;
  2:install:leak-timer) require_root && install_timer ippool-leaks end-leaks '2>&1' ;;
  1:update: | 2:update:--dry-run) require_root && update "${2:-}" ;;
  1:offer:) offer ;;
  1:end-leaks:) end_leaks true ;;
  2:end-leaks:--most) end_leaks false ;;
  *) usage ;;
esac
