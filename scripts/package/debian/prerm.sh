#!/bin/sh
# Refuses the removal while VMs, here or on other hosts, need ippool to start. Otherwise, stops and disables the units. An upgrade passes
# through.
set -e

# Root's commands add files to the compile cache, which dpkg would leave behind. A refused removal keeps the cache.
trap '[ $? != 0 ] || rm -rf /usr/lib/ippool/dist/.cache' EXIT

[ "$1" = remove ] || exit 0

# refuse_if_bound FILE FIELD: fails unless the file is missing, or the list in that field is empty.
refuse_if_bound() {
  [ -e "$1" ] || return 0
  if ! count=$(/usr/lib/ippool/node --print 'String(require(process.argv[1])[process.argv[2]]?.length ?? 0)' "$1" "$2" 2>/dev/null); then
    echo "ippool: cannot tell whether networks are bound, because $1 is damaged." >&2
    echo 'Restore the file, or delete it if no VM of this host uses ippool. Then remove the package again.' >&2
    exit 1
  fi
  [ "$count" != 0 ] || return 0

  hypervisor=libvirt
  if [ -d /etc/pve ] || grep -qs '"hypervisor" *: *"proxmox"' /etc/ippool/agent.json; then hypervisor=proxmox; fi
  echo "ippool: networks are still bound in $1, and their VMs cannot start without ippool." >&2
  echo "Run \"ippool setup $hypervisor --undo\", and then remove the package again." >&2
  if [ "$2" = bindings ]; then echo 'If you set up the agent by hand, remove its hooks and that file instead.' >&2; fi
  exit 1
}

refuse_if_bound /etc/ippool/setup.json segments
refuse_if_bound /etc/ippool/agent.json bindings

hooks=$(find /etc/libvirt/hooks \( -lname '/usr/lib/ippool/*' -o -type f -exec grep -qE '^[^#]*/usr/(bin|lib)/ippool' {} \; \) -print 2>/dev/null) || true
if [ -n "$hooks" ]; then
  printf 'ippool: VMs could not start, because these hooks need the package. Remove them first:\n%s\n' "$hooks" >&2
  exit 1
fi

# A stopped node still counts toward its cluster's quorum.
if grep -qs '^# Begin of the cluster node' /etc/default/ippool; then /usr/bin/ippool setup check-removal; fi

command -v systemctl >/dev/null || exit 0
if [ -d /run/systemd/system ] && systemctl --quiet is-active ippool.service; then /usr/bin/ippool setup check-removal; fi

mkdir -p /var/lib/ippool-package
# In reverse order, a timer stops before its service.
units=$(dpkg-query --listfiles ippool | sed -n 's|^/usr/lib/systemd/system/||p' | sort --reverse)
for unit in $units; do
  # A pattern such as ippool-dnsmasq@*.service matches the instances of a template.
  pattern=$(echo "$unit" | sed 's/@/@*/')
  # postinst enables these units again after a reinstallation.
  find /etc/systemd/system -path "*.wants/$pattern" -printf '%f\n' >>/var/lib/ippool-package/disabled-units
  # Unlike systemctl, this obeys policy-rc.d.
  if [ -d /run/systemd/system ]; then deb-systemd-invoke stop "$pattern"; fi
done
# This only deletes links, including those of instances, so systemd need not be running.
for unit in $units; do systemctl --no-reload --quiet disable "$unit"; done
