#!/bin/sh
# Allocates an address for a new or stopped VM, and boots it with QEMU on br0.
# With --take-over, the VM may be one that has stopped on another host.
set -eu
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
. ./common.sh

case $#:${2:-} in
  1:) take_over=false ;;
  2:--take-over) take_over=true ;;
  *) fail 'Usage: start-vm.sh ID [--take-over]' ;;
esac
vm=$1
check_id "$vm"
if is_running "$vm"; then fail "$vm is already running."; fi
create_host_name
host=$(host_name)
saved=vms/$vm/allocation.json

# QEMU gives every guest the same MAC, so ask for a unique one. Also ask for the
# VM's last address, in case ippool has lost it.
last_ip=$(jq -r .ip "$saved" 2>/dev/null) || last_ip=''
body=$(jq -n --arg vm "$vm" --arg host "$host" --arg ip "$last_ip" \
  --argjson take_over "$take_over" '{vm_id: $vm, host: $host, mac: "auto",
    take_over: $take_over} + if $ip == "" then {} else {ip: $ip} end')

# After a restore, ippool may record an address for this VM that another guest
# has got since. The list in $reply then has a conflict, even if it is refused.
refuse_shared_address() {
  conflicts=$(printf %s "$reply" | jq -r --arg vm "$vm" '.details // .
    | .conflicts[]? | select(.owner == $vm)
    | "\(.vm_id) \(.problem). \(.remedy)"')
  while read -r guest problem; do
    if is_running "$guest"; then fail "Cannot start $vm: $problem"; fi
  done <<CONFLICTS
$conflicts
CONFLICTS
}

# The list goes first, also in a retry: if ippool has lost its data, it would
# otherwise hand out a running VM's address. A refused list stops no start, and
# neither does the rate limit of lists, which is lower than that of allocations.
list_and_allocate() {
  if send_list "$host"; then
    print_changes >&2
    refuse_shared_address
  elif failed_temporarily && [ "$code" != rate_limited ] &&
    ! is_last_attempt; then
    return 1
  else
    reason=$(from_reply .error 2>/dev/null) || reason=''
    warn "ippool did not accept the list of VMs: ${reason:-no response}"
    [ "$code" != unsafe_reconcile ] || refuse_shared_address
  fi
  request POST ip/allocate "$body"
}

retry list_and_allocate || case $code in
  host_mismatch) fail "$(from_reply .error) (start-vm.sh $vm --take-over)" ;;
  pool_exhausted)
    fail 'The pool is full. Delete VMs that you no longer need, or grow it:' \
      'ippool network resize default --cidr CIDR'
    ;;
  *) fail "$(from_reply .error)" ;;
esac
[ "$(from_reply '.vm_id and .ip' 2>/dev/null)" = true ] ||
  fail "The response from $url is not from ippool. Check IPPOOL_URL."
from_reply '.warnings[]?' >&2
mac=$(from_reply .mac)

# Save the response before the boot, so that the list has every running VM.
mkdir -p "vms/$vm"
from_reply tojson >"$saved.new"
sync "$saved.new"
mv "$saved.new" "$saved"

retry request GET "vms/$vm/config?format=kernel-ip" ||
  fail "$(from_reply .error)"
network=$reply
tap=tap$(echo "$mac" | tr -d :)
qemu-system-x86_64 -daemonize -display none -m 512 -pidfile "vms/$vm/pid" \
  -kernel vmlinuz -initrd initrd.cpio -append "quiet $network" \
  -nic "tap,ifname=$tap,script=no,downscript=no,model=virtio-net-pci,mac=$mac"
ip link set "$tap" master br0 up
echo "Started $vm with $network"
