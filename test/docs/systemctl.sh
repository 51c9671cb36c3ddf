#!/bin/bash
# Stands in for systemctl where systemd is not running. It verifies a unit, and runs it as systemd would: with the unit's user,
# capabilities, variables, groups, and folders, until it reports that it is ready. It applies no other part of the sandbox, follows
# no dependencies, and restarts nothing.
set -euo pipefail
shopt -s nullglob

# The values of each key of the unit, one on each line. Tests call this script often, so it starts few processes.
declare -A values

read_unit() {
  text=$(cat "$file" "$file".d/*.conf)
  values=()
  local expanded=${text//%S//var/lib} line key
  while read -r line; do
    [[ $line == [[:upper:]]*=* ]] || continue
    key=${line%%=*}
    values[$key]+=${values[$key]:+$'\n'}${line#*=}
  done <<<"${expanded//%i/$instance}"
}

is_active() {
  [ -e "$pidfile.exited" ] || { [ -e "$pidfile" ] && kill -0 "$(<"$pidfile")" 2>/dev/null; }
}

# Runs the first command of a key, if the unit has one. With a leading -, it may fail.
run_key() {
  local line=${values[$1]-}
  line=${line%%$'\n'*}
  [ -z "$line" ] || env "PATH=/usr/sbin:/usr/bin" sh -c "${line#-}" >>"$home/$unit.log" 2>&1 || [[ $line == -* ]]
}

stop() {
  if [ -e "$pidfile.exited" ]; then
    rm "$pidfile.exited"
    [ ! -e "$file" ] || read_unit
    local line=${values[ExecStop]-}
    sh -c "${line#-}"
  fi
  is_active || return 0
  kill "$(<"$pidfile")"
  while is_active; do sleep 0.1; done
  [ ! -e "$file" ] || read_unit
  run_key ExecStopPost
}

as_dynamic_user() {
  checksum=$(cksum <<<"$unit")
  user=$((61184 + ${checksum% *} % 4000))
  state=${values[StateDirectory]}
  mkdir -p "/var/lib/private/$state"
  # systemd moves a folder that exists already.
  if [ -d "/var/lib/$state" ] && [ ! -L "/var/lib/$state" ]; then mv -T "/var/lib/$state" "/var/lib/private/$state"; fi
  chmod "${values[StateDirectoryMode]}" "/var/lib/private/$state"
  ln -sfn "private/$state" "/var/lib/$state"
  # Like systemd, this leaves the files alone if the folder itself has the right owner.
  [ "$(stat -c %u "/var/lib/private/$state")" = "$user" ] || chown -R "$user:$user" "/var/lib/private/$state"
  privileges=(--reuid "$user" --regid "$user" --groups "${values[SupplementaryGroups]:-$user}")
}

as_root() {
  for name in ${values[StateDirectory]-}; do [ -d "/var/lib/$name" ] || mkdir -p "/var/lib/$name"; done
  for name in ${values[RuntimeDirectory]-}; do [ -d "/run/$name" ] || mkdir -p "/run/$name"; done
  capabilities=-all
  for name in ${values[CapabilityBoundingSet]-}; do capabilities+=,+${name#CAP_}; done
  privileges=(--bounding-set "${capabilities,,}")
}

# Verifies each text of a unit once.
verify() {
  [ ! -e "$home/$unit.verified" ] || [ "$text" != "$(<"$home/$unit.verified")" ] || return 0
  # For an unknown key, systemd-analyze only prints a warning.
  problems=$(systemd-analyze verify --man=no "$unit" 2>&1 | grep -F ippool || true)
  [ -z "$problems" ] || { echo "$problems" >&2 && exit 1; }
  echo "$text" >"$home/$unit.verified"
}

variables_of_unit() {
  [ -z "${values[Environment]-}" ] || echo "${values[Environment]}"
  for path in ${values[EnvironmentFile]-}; do grep -hs '^[A-Z]' "${path#-}" || true; done
}

start() {
  ! is_active || return 0
  read_unit
  verify
  [[ $unit == *.service ]] || { touch "$pidfile.exited" && return; }

  if [ "${values[DynamicUser]-}" = yes ]; then as_dynamic_user; else as_root; fi
  run_key ExecStartPre
  # A systemd-notify that writes to a file, and this systemctl.
  notify=$(mktemp -d /var/lib/notify.XXXXXX)
  : >"$notify/states"
  printf '#!/bin/sh\necho "$*" >> %s/states\n' "$notify" >"$notify/systemd-notify"
  printf '#!/bin/sh\nexec %s "$@"\n' "$0" >"$notify/systemctl"
  chmod 777 "$notify" "$notify"/*

  mapfile -t variables < <(variables_of_unit)
  read -ra program <<<"${values[ExecStart]#-}"
  command=(setpriv "${privileges[@]}" env -i "PATH=$notify:/usr/sbin:/usr/bin" "NOTIFY_SOCKET=$notify/socket" "${variables[@]}" "${program[@]}")
  umask "${values[UMask]:-0022}"
  cd /
  [ "${values[RemainAfterExit]-}" != yes ] || touch "$pidfile.exited"
  [ "${values[Type]-}" != oneshot ] || exec "${command[@]}"
  if [ "${values[Type]-}" = forking ]; then
    "${command[@]}" >"$home/$unit.log" 2>&1 </dev/null || { cat "$home/$unit.log" >&2 && exit 1; }
    cp "${values[PIDFile]-}" "$pidfile"
    return
  fi

  setsid "${command[@]}" >>"$home/$unit.log" 2>&1 </dev/null &
  echo $! >"$pidfile"
  until [ "${values[Type]-}" != notify ] || [[ $(<"$notify/states") == *READY=1* ]]; do
    kill -0 $! || { cat "$home/$unit.log" >&2 && exit 1; }
    sleep 0.05
  done
}

# Linked as systemd-run, it only runs the command. test/real-host covers what the options do.
if [ "${0##*/}" = systemd-run ]; then
  while [[ $1 == --* ]]; do shift; done
  exec "$@"
fi

# The folder of the machine, whose bin/ has a link to this file.
home=${0%/bin/systemctl}
verb=$1
[ "$verb" != daemon-reload ] || exit 0
unit=${*: -1}
[[ $unit == *.* ]] || unit=$unit.service
instance=
[[ ! $unit =~ @(.*)\.service ]] || instance=${BASH_REMATCH[1]}
file=/etc/systemd/system/${unit/@*./@.}
pidfile=$home/$unit.pid
# libvirtd runs without a unit here. The agent asks for it together with virtqemud.
[[ $* != 'is-active '*libvirtd.service* ]] || pidfile=/run/libvirtd.pid
link=/etc/systemd/system/multi-user.target.wants/$unit

case $verb in
  enable)
    mkdir -p "${link%/*}" && ln -sf "$file" "$link"
    [ "$2" != --now ] || start
    ;;
  disable)
    rm -f "$link"
    [ "$2" != --now ] || stop
    ;;
  start) start ;;
  stop) stop ;;
  restart) stop && start ;;
  reload) read_unit && run_key ExecReload ;;
  is-active) if is_active; then echo active; else echo inactive && exit 3; fi ;;
  is-enabled) [ -L "$link" ] ;;
  *) echo "systemctl $verb is not supported here" >&2 && exit 1 ;;
esac
