#!/bin/sh
# The libvirt wrapper of ippool's generic hook. libvirt passes no environment to a hook, so this reads the settings for vm-hook.sh.
# `hook-host.sh install libvirt` installs it as /etc/libvirt/hooks/qemu. An upgrade replaces it, so put your own hooks in qemu.d.

# libvirt kills a running guest if this call fails.
[ "$2" != reconnect ] || exit 0

# shellcheck source=/dev/null
. /etc/ippool-hook.env

# After a reboot, the server may start long after libvirt.
if [ "$2" = prepare ]; then export IPPOOL_SECONDS=180; else export IPPOOL_SECONDS=15; fi

# AppArmor lets libvirt run scripts only from this folder.
exec /etc/libvirt/hooks/vm-hook.sh "$@"
