// An agent reports the addresses that its VMs have lost among its host's problems, which every release of the service stores and shows.

const SUBJECT = /^VM (\S+)(?: \((\S+)\))? has lost the address /;
const OF_OTHERS = 'Further VMs have lost addresses: ';

export interface VmWithLoss {
  readonly id: string;
  readonly hostname?: string | undefined;
}

/** Returns the beginning of such a problem. */
export function lossText({ id, hostname }: VmWithLoss, ip: string): string {
  return `VM ${id}${hostname === undefined ? '' : ` (${hostname})`} has lost the address ${ip}`;
}

/** Returns the problem that stands for the losses that do not fit in a report. */
export function furtherLossesText(count: number, host: string): string {
  return `${OF_OTHERS}${count}. See journalctl -u ippool-agent on ${host}`;
}

/** Returns the VM that a problem names, if the problem begins with {@link lossText}. */
export function vmWithLossIn(problem: string): VmWithLoss | undefined {
  const [, id, hostname] = SUBJECT.exec(problem) ?? [];
  return id === undefined ? undefined : { id, hostname };
}

export function isAboutLoss(problem: string): boolean {
  return SUBJECT.test(problem) || problem.startsWith(OF_OTHERS);
}
