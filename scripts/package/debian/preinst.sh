#!/bin/sh
# Makes sure that the data is copied before the new version converts it.
set -e

[ "$1" = upgrade ] || { [ "$1" = install ] && [ -d /var/lib/ippool ]; } || exit 0

if [ "$1" = upgrade ] && [ -d /var/lib/ippool ]; then
  for folder in /var/backups/ippool /var/backups /var; do
    [ ! -d $folder ] || break
  done
  needed=$(du --summarize --block-size=1M /var/lib/ippool/ | cut -f 1)
  free=$(df --output=avail --block-size=1M "$folder" | tail -n 1)
  if [ "$free" -lt "$needed" ]; then
    echo "ippool: $folder has no room for a copy of /var/lib/ippool. Free $needed MiB there, and try again." >&2
    exit 1
  fi
fi

# The service may restart, or the host reboot, before postinst makes the copy. This cannot be a file of the package, because systemd
# must have read it before the program is unpacked.
mkdir -p /usr/lib/systemd/system/ippool.service.d
cat >/usr/lib/systemd/system/ippool.service.d/copy-data.conf <<'END'
# Written by the ippool package, which removes it when it has completed an upgrade.
# The exit codes 2 and 127 mean that the new version is not unpacked yet.
[Service]
ExecStartPre=+/bin/sh -c '/usr/bin/ippool setup copy-data >/dev/null; case $$? in 0 | 2 | 127) ;; *) exit 1 ;; esac'
END
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
