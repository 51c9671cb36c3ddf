/** Turns an entry of Proxmox VE's own IPAM into a row of an import. Returns any other value as it is. */
export function fromProxmoxIpam(row: unknown): unknown {
  if (typeof row !== 'object' || row === null || !('ip' in row) || !('vnet' in row) || 'vm_id' in row) return row;
  const { vmid, vnet, zone, subnet, gateway, ...others } = row as Readonly<Record<string, unknown>>;
  return vmid === undefined ? others : { ...others, vm_id: typeof vmid === 'number' ? String(vmid) : vmid };
}
