// An agent reports the problems of its VMs, such as a lost address, among those of its host. Every release of the service stores these texts.

const SUBJECT = /^VM (\S+)(?: \((\S+)\))? has lost the address /;
const OF_OTHERS = 'Further VMs have lost addresses: ';

/** The part of a problem that says that the loss still matters. */
export const STILL_IN_USE = ', but its guest may still use it';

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

/** Returns the ID of the VM that any problem of an agent is about. */
export function vmNamedIn(problem: string): string | undefined {
  return /^VM (\S+?):? /.exec(problem)?.[1];
}

export function isAboutSecondGuest(problem: string): boolean {
  return /^VM \S+ probably runs on both /.test(problem);
}

export function isAboutFurtherLosses(problem: string): boolean {
  return problem.startsWith(OF_OTHERS);
}

export function isAboutLoss(problem: string): boolean {
  return SUBJECT.test(problem) || isAboutFurtherLosses(problem);
}
