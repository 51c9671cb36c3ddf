# Joins the output of `ippool vm list --json` and `ippool list --network NETWORK --json`; see docs/guides/export.md.
# Each VM gets its name, and the first address of its first NIC there. A floating address may move to another VM, so it is left out.
INDEX(.vm_id) as $vms
| input
| map(select(.vm_id and (.floating | not)) | .hostname = $vms[.vm_id].hostname)
| sort_by(.nic)
| unique_by(.vm_id)
