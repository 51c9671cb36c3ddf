// A Proxmox guest that was restored beside its original has the original's UUID or MACs.

export function runningCopyRemedy({
  kind,
  vmid,
}: {
  readonly kind: 'VM' | 'container';
  readonly vmid: string;
}): string {
  const stop = `${kind === 'VM' ? 'qm' : 'pct'} stop ${vmid}`;
  return `Stop the copy with ${stop}. Then destroy it, or give it new MACs${kind === 'VM' ? ' and a new UUID' : ''}`;
}
