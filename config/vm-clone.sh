#!/bin/sh
# Runs a clone of a snapshot in its own network namespace, which translates between the address that all clones remember and the one
# that vm-run.sh has allocated. Use it in a network with a subnet for each VM; see docs/guides/microvms.md.
#
#   vm-run.sh run ID -- vm-clone.sh [--user USER] COMMAND…
#
# The command finds the tap tap0, and the address 192.168.241.2/30, in the variables of vm-run.sh. --user chooses the owner of the tap.
# Requires root, iproute2, nftables, and util-linux. It exits with 2 for invalid usage, and otherwise as its command does.
set -eu

usage() {
  echo 'ippool: usage: vm-run.sh run ID -- vm-clone.sh [--user USER] COMMAND…' >&2
  exit 2
}

# unshare keeps the process, so the parent stays vm-run.sh, in the host's namespace.
if [ "${1:-}" != --in-namespace ]; then
  [ -n "${VM_TAP:-}" ] || usage
  exec unshare --net sh "$0" --in-namespace "$@"
fi
shift

user=''
if [ "${1:-}" = --user ] && [ $# -ge 2 ]; then
  user=$2
  shift 2
fi
case ${1:-} in '' | -*) usage ;; esac

outside() { nsenter --net="/proc/$PPID/ns/net" "$@"; }

# A veth pair takes the place of the tap. It keeps the name, so that vm-run.sh
# can tell whether the clone is alive.
outside ip link delete "$VM_TAP"
ip link add uplink mtu "$VM_MTU" up type veth peer name "$VM_TAP" netns "$PPID"
outside ip address add "$VM_GATEWAY/$VM_PREFIX_LENGTH" dev "$VM_TAP"
outside ip link set "$VM_TAP" mtu "$VM_MTU" up
ip address add "$VM_IP/$VM_PREFIX_LENGTH" dev uplink
ip route add default via "$VM_GATEWAY"

# The network that the snapshot remembers.
ip tuntap add tap0 mode tap ${user:+user "$user"}
ip link set tap0 address 02:00:c0:a8:f1:01 mtu "$VM_MTU" up
ip address add 192.168.241.1/30 dev tap0
sysctl -qw net.ipv4.ip_forward=1
nft 'table ip clone {
  chain in {
    type nat hook prerouting priority dstnat;
    iifname uplink dnat to 192.168.241.2;
  }
  chain out {
    type nat hook postrouting priority srcnat;
    oifname uplink masquerade;
  }
}'
export VM_TAP=tap0 VM_MAC=02:00:c0:a8:f1:02 VM_IP=192.168.241.2 VM_GATEWAY=192.168.241.1 VM_PREFIX_LENGTH=30 \
  VM_KERNEL_IP=ip=192.168.241.2::192.168.241.1:255.255.255.252:::off

# Cloud Hypervisor may overwrite the address of a tap that /sys lacks. Mount
# this namespace's /sys, and keep the control groups, which a jailer needs.
exec unshare --mount sh -ec 'exec 8</sys/fs/cgroup
  mount -t sysfs sysfs /sys
  mount --no-canonicalize --rbind /proc/self/fd/8 /sys/fs/cgroup
  exec "$@" 8<&-' sh "$@"
