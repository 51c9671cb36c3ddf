#!/bin/sh
# Configures interfaces with one real program, inside the chroot of a guest. Usage: configure.sh CONSUMER INTERFACE...
# It reads ippool's files from /tmp/config, and prints what the kernel does not know as lines of NAME=VALUES.
# shellcheck disable=SC2154 # udhcpc sets the variables of a lease
set -e
consumer=$1
shift

networkd() {
  # A veth has no permanent MAC.
  sed -i s/PermanentMAC/MAC/ /run/systemd/network/*.network
  # No router advertises itself, and networkd would wait 12 seconds for one.
  sed -i '/^\[Network]/a IPv6AcceptRA=no' /run/systemd/network/*.network
  chmod -R a+rX /run/systemd
  /lib/systemd/systemd-networkd >&2 &
  for interface; do
    state=/run/systemd/netif/links/$(cat "/sys/class/net/$interface/ifindex")
    until grep -qs ADMIN_STATE=configured "$state"; do sleep 0.1; done
    cat "$state"
  done
}

netplan_from() {
  install -D -m 600 "$1" /run/root/etc/netplan/ippool.yaml
  netplan generate --root-dir /run/root >&2
  cp /run/root/run/systemd/network/*.network /run/systemd/network
}

cloud_init() {
  cloud-init devel net-convert --network-data /tmp/config/cloud-init --kind yaml --distro debian --directory /run/out --output-kind "$1" >&2
}

mkdir -p /run/systemd/network
case $consumer in
  udhcpc)
    for interface; do busybox udhcpc -i "$interface" -f -q -n -t 30 -O staticroutes -O search -O mtu -s "$0"; done
    ;;
  # udhcpc decodes a lease, and leaves the rest to its script.
  deconfig) ;;
  bound)
    ip address add "$ip/$mask" broadcast "$broadcast" dev "$interface"
    ip link set "$interface" mtu "${mtu:-1500}"
    # shellcheck disable=SC2086 # pairs of words
    set -- ${staticroutes:-${router:+default $router}}
    while [ $# -gt 0 ]; do
      if [ "$2" = 0.0.0.0 ]; then ip route add "$1" dev "$interface"; else ip route append "$1" via "$2" dev "$interface"; fi
      shift 2
    done
    printf '%s\n' "DNS=$dns" "DOMAINS=$search" "NTP=$ntpsrv"
    ;;
  dhclient)
    echo 'hostname() { /tmp/bin/busybox hostname "$@"; }' >/etc/dhcp/dhclient-enter-hooks
    # shellcheck disable=SC2016 # dhclient-script expands it
    echo 'echo "NTP=$new_ntp_servers" >> /run/ntp' >/etc/dhcp/dhclient-exit-hooks.d/ntp
    for interface; do
      : >/etc/resolv.conf
      dhclient -1 -sf /tmp/bin/dhclient-script -lf "/run/$interface.leases" --no-pid "$interface" >&2
      sed -n 's/^nameserver /DNS=/p; s/^search /DOMAINS=/p' /etc/resolv.conf
    done
    cat /run/ntp
    ;;
  networkd-dhcp)
    printf '%s\n' '[Match]' 'Name=eth*' '[Network]' DHCP=ipv4 \
      '[DHCPv4]' ClientIdentifier=mac UseDomains=yes UseMTU=yes RoutesToDNS=no RoutesToNTP=no >/run/systemd/network/10-dhcp.network
    networkd "$@"
    ;;
  networkd)
    for interface; do cp "/tmp/config/networkd-$interface" "/run/systemd/network/10-$interface.network"; done
    networkd "$@"
    ;;
  netplan)
    netplan_from /tmp/config/netplan
    networkd "$@"
    ;;
  cloud-init)
    cloud_init networkd
    cp /run/out/etc/systemd/network/*.network /run/systemd/network
    networkd "$@"
    ;;
  cloud-init-netplan)
    cloud_init netplan
    netplan_from /run/out/etc/netplan/50-cloud-init.yaml
    networkd "$@"
    ;;
  *) exit 64 ;;
esac
