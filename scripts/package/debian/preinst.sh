#!/bin/sh
# Refuses an upgrade without room for a copy of the data. Once the new program is unpacked, any restart would convert the data.
set -e

[ "$1" = upgrade ] && [ -d /var/lib/ippool ] || exit 0

for folder in /var/backups/ippool /var/backups /var; do
  [ ! -d $folder ] || break
done
needed=$(du --summarize --block-size=1M /var/lib/ippool/ | cut -f 1)
free=$(df --output=avail --block-size=1M "$folder" | tail -n 1)
if [ "$free" -lt "$needed" ]; then
  echo "ippool: $folder has no room for a copy of /var/lib/ippool. Free $needed MiB there, and try again." >&2
  exit 1
fi
