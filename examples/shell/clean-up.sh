#!/bin/sh
# Sends ippool the list of all VMs, including stopped ones. ippool releases the
# addresses of deleted VMs, and brings back addresses that it has lost. The
# script fails if a VM's address is not safe. Run it every minute.
set -eu
cd "$(dirname "$0")"
# shellcheck source-path=SCRIPTDIR
. ./common.sh

# A refused list has its findings in .details.
print_problems() {
  from_reply '.details // . | (.conflicts[]? | "\(.problem). \(.remedy)"),
    (.not_restored[]? | "Cannot restore \(.ip) of \(.vm_id): \(.reason)")'
}

host=$(host_name)
retry send_list "$host" || fail "$(from_reply .error && print_problems)"

print_changes
from_reply '.warnings[]?, (.without_address - [.conflicts[], .not_restored[]
  | .vm_id] | "\(.[]) has no address in ippool")' >&2
problems=$(print_problems)
[ -z "$problems" ] || fail "$problems"
