#!/bin/sh
# Runs $HOOK as if on a machine of its own, whose /run, boot ID, and host name are kept in the folder $MACHINE. Without it, the machine boots.
set -eu
if [ ! -d "$MACHINE" ]; then
  mkdir -p "$MACHINE/run"
  cat /proc/sys/kernel/random/uuid >"$MACHINE/boot_id"
fi
echo "$MACHINE_NAME" >"$MACHINE/hostname"

# shellcheck disable=SC2016 # the inner shell expands the variables
exec unshare --map-root-user --mount sh -ec '
  mount -n --bind "$MACHINE/run" /run
  mount -n --bind "$MACHINE/boot_id" /proc/sys/kernel/random/boot_id
  mount -n --bind "$MACHINE/hostname" /proc/sys/kernel/hostname
  exec "$HOOK" "$@"' sh "$@"
