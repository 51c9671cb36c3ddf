// A Proxmox guest that was restored beside its original has the original's UUID or MACs. The format of an agent's report has no field for
// whether that copy runs, so the text says it.

const STOPPED = '. The copy is not running';

export function ofStoppedCopy(problem: string): string {
  return problem + STOPPED;
}

export function isOfStoppedCopy(problem: string): boolean {
  return problem.endsWith(STOPPED);
}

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
