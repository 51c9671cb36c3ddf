import type { Chain } from '../schemas/why.ts';

// The wording that the CLI and the console share for a VM's diagnosis (`ippool why`).

export const LINK_TITLES: Readonly<Record<Chain['links'][number]['link'], string>> = {
  allocation: 'Allocation',
  mac: 'MAC',
  host: 'Host',
  agent: 'Agent',
  dnsmasq: 'dnsmasq',
  start: 'Start',
  lease: 'Lease',
  dns: 'DNS name',
  seen: 'Last seen',
};

export const IN_ORDER = "ippool's part is in order";

/** Says where to look next if a running guest has no broken link. @param vm the VM's name, already quoted for a shell */
export function nextStepOf(vm: string, host = "the VM's host"): string {
  return `If the guest is unreachable, run ippool why ${vm} as root on ${host}. There, it also asks the guest and the gateway, and checks the firewall.`;
}

export function refusalTitleOf({ is_past }: NonNullable<Chain['refused_start']>): string {
  return is_past ? 'Latest refused start (past: the VM has started or moved since)' : 'Latest refused start';
}

/** Whether a guest runs on a host with an agent, so that the firewall of that host matters. */
export function isGuestRunning({ links }: Chain): boolean {
  return links.some(({ link, status }) => link === 'start' && status === 'ok');
}

export function verdictOf({ broken, links }: Chain, allClear = allClearOf(links)): string {
  if (broken !== null) return `First broken link: ${LINK_TITLES[broken]}.`;
  const unknown = new Set(links.flatMap(({ link, status }) => (status === 'unknown' ? LINK_TITLES[link] : [])));
  return unknown.size === 0 ? `${allClear}.` : `${allClear}. Unknown: ${[...unknown].join(', ')}.`;
}

/** A link that is not broken has a code if `ippool status` lists it as a note, such as a past conflict. */
function allClearOf(links: Chain['links']): string {
  const noted = links.find(({ code }) => code !== undefined);
  return noted ? `No link is broken, but see ${LINK_TITLES[noted.link]}` : 'No problem found';
}
