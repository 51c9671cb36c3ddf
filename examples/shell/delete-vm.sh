#!/bin/sh
# Stops and deletes a VM, and releases its address.
set -eu
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
. ./common.sh

[ $# -eq 1 ] || fail 'Usage: delete-vm.sh ID'
vm=$1
check_id "$vm"
[ -d "vms/$vm" ] || fail "There is no VM $vm in $PWD/vms."
host=$(host_name)

# Stop the guest first, because the next VM may get its address at once.
while is_running "$vm" && kill "$pid"; do sleep 1; done
rm -r "vms/$vm"

# With host, ippool keeps the address if another host has taken the VM over.
query=$(jq -rn --arg host "$host" '@uri "host=\($host)"')
release() {
  # Between two attempts, a VM with this ID may have started.
  [ -d "vms/$vm" ] || request DELETE "ip/release/$vm?$query"
}

retry release || case $code in
  allocation_not_found) ;; # An earlier attempt may have succeeded.
  host_mismatch) echo "$vm has moved to another host, and keeps its address." ;;
  *) fail "$(from_reply .error)" ;;
esac
echo "Deleted $vm"
