#!/bin/bash
# Stands in for systemctl where systemd is not running. It verifies a unit, and runs it as systemd would with DynamicUser=: as
# an unprivileged user, with the unit's variables, groups, and state directory. It does not apply the sandbox.
set -euo pipefail

verb=$1
[ "$verb" != daemon-reload ] || exit 0
unit=${*: -1}
[[ $unit == *.* ]] || unit=$unit.service
file=/etc/systemd/system/$unit
pidfile=$HOME/$unit.pid

values() {
  shopt -s nullglob
  sed -n "s,%S,/var/lib,g; s/^$1=//p" "$file" "$file".d/*.conf
}

stop() {
  kill "$(cat "$pidfile")"
  while kill -0 "$(cat "$pidfile")" 2>/dev/null; do sleep 0.1; done
}

start() {
  # For an unknown key, systemd-analyze only prints a warning.
  problems=$(systemd-analyze verify --man=no "$file" 2>&1 | grep -F ippool || true)
  [ -z "$problems" ] || { echo "$problems" >&2 && exit 1; }
  [[ $unit == *.service ]] || return 0

  user=$((61184 + $(cksum <<<"$unit" | cut -d' ' -f1) % 4000))
  state=$(values StateDirectory)
  mkdir -p "/var/lib/private/$state"
  chmod "$(values StateDirectoryMode)" "/var/lib/private/$state"
  ln -sfn "private/$state" "/var/lib/$state"
  # Like systemd, this leaves the files alone if the folder itself has the right owner.
  [ "$(stat -c %u "/var/lib/private/$state")" = "$user" ] || chown -R "$user:$user" "/var/lib/private/$state"

  mapfile -t variables < <(values Environment && values EnvironmentFile | sed 's/^-//' | xargs cat 2>/dev/null)
  read -ra program < <(values ExecStart)
  groups=$(values SupplementaryGroups)
  command=(setpriv --reuid "$user" --regid "$user" --groups "${groups:-$user}" env -i PATH=/usr/bin:/bin "${variables[@]}" "${program[@]}")
  umask "$(values UMask)"
  cd /
  [ "$(values Type)" != oneshot ] || exec "${command[@]}"

  setsid "${command[@]}" >"$HOME/$unit.log" 2>&1 </dev/null &
  echo $! >"$pidfile"
  until curl -sf http://127.0.0.1:8080/readyz || curl -sfk https://127.0.0.1:8080/readyz; do
    kill -0 $! || { cat "$HOME/$unit.log" >&2 && exit 1; }
    sleep 0.2
  done
}

case $verb in
  enable | start) start ;;
  stop) stop ;;
  restart) stop && start ;;
  *) echo "systemctl $verb is not supported here" >&2 && exit 1 ;;
esac
