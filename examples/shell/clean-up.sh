#!/bin/sh
# Sends ippool the list of all VMs, including stopped ones. ippool releases the
# addresses of deleted VMs, and brings back addresses that it has lost. The
# script fails if a VM's address is not safe. Run it every minute.
set -eu
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
. ./common.sh

host=$(host_name)
# A failed listing must stop the script: an empty list means that no VM is left.
vms=$(ls vms)
# A VM whose response cannot be read is still listed, by its ID.
body=$(printf '%s\n' "$vms" | while read -r vm; do
  read -r entry 2>/dev/null <"vms/$vm/allocation.json" || entry=''
  printf '%s/%s\n' "$vm" "$entry"
done | jq -cRn --arg host "$host" '{
  host: $host, complete: true, dry_run: false,
  live: [inputs | capture("(?<id>[^/]+)/(?<entry>.*)") | .id as $id
    | .entry | try fromjson catch $id]
}')
request POST reconcile "$body" || fail "$(from_reply .error)"

from_reply '(.missing[] | select(.released) | "Released \(.ip) of \(.vm_id)"),
  (.restored[] | "Restored \(.ip) of \(.vm_id)")'
from_reply '.warnings[]?, (.without_address - [.conflicts[], .not_restored[]
  | .vm_id] | "\(.[]) has no address in ippool")' >&2
problems=$(from_reply '(.conflicts[] | "\(.problem). \(.remedy)"),
  (.not_restored[] | "Cannot restore \(.ip) of \(.vm_id): \(.reason)")')
[ -z "$problems" ] || fail "$problems"
