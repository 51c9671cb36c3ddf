#!/bin/sh
# Refuses the removal while VMs need ippool to start. Otherwise, stops and disables the units. An upgrade passes through.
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

command -v systemctl >/dev/null || exit 0
for unit in $(dpkg-query --listfiles ippool | sed -n 's|^/usr/lib/systemd/system/||p'); do
  # To stop the instances of a template, systemctl needs a pattern such as ippool-dnsmasq@*.service.
  if [ -d /run/systemd/system ]; then systemctl stop "$(echo "$unit" | sed 's/@/@*/')"; fi
  # This only deletes links, including those of instances, so systemd need not be running.
  systemctl --no-reload --quiet disable "$unit"
done
