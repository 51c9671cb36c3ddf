#!/bin/sh
# Runs $HOOK as if on a machine of its own, whose /run, /var/lib, and boot ID are kept in the folder $MACHINE. Without $MACHINE/run, it boots.
set -eu
if [ ! -d "$MACHINE/run" ]; then
  mkdir -p "$MACHINE/run" "$MACHINE/lib"
  cat /proc/sys/kernel/random/uuid >"$MACHINE/boot_id"
  cat >"$MACHINE/fstab" <<END
$MACHINE/run /run none bind
$MACHINE/lib /var/lib none bind
$MACHINE/boot_id /proc/sys/kernel/random/boot_id none bind
END
fi

# shellcheck disable=SC2016 # the inner shell expands the variables
exec unshare --map-root-user --mount sh -ec 'mount -n --all --fstab "$MACHINE/fstab"; exec "$HOOK" "$@"' sh "$@"
