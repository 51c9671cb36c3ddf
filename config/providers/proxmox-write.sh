#!/bin/sh
# Lets the user ippool@pve, who has the role IppoolRead, change the SDN of Proxmox VE. See docs/guides/providers/proxmox.md.
# Usage, on a node: sh proxmox-write.sh ZONE...
set -eu
: "${1:?name the zones in which ippool may create vnets}"

# The roles on a path replace those from above it, so each path gets IppoolRead again.
pveum role add IppoolWrite --privs SDN.Allocate
for zone in "$@"; do
  pveum acl modify "/sdn/zones/$zone" --users ippool@pve --roles IppoolRead,IppoolWrite
done

# An apply needs the privilege on /sdn itself. Without propagation, it does not reach other zones.
pveum acl modify /sdn --users ippool@pve --roles IppoolRead
pveum acl modify /sdn --users ippool@pve --roles IppoolWrite --propagate 0

# To see the applies of others, and the pending changes of the nodes of fabrics.
pveum role add IppoolTasks --privs Sys.Audit
pveum acl modify / --users ippool@pve --roles IppoolTasks
