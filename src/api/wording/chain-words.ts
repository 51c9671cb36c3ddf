import type { Chain } from '../schemas/why.ts';

// The wording that the CLI and the console share for a VM's diagnosis (`ippool why`).

export type ChainLink = Chain['links'][number];

export const LINK_TITLES: Readonly<Record<ChainLink['link'], string>> = {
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

/** Returns the links to show to people. Whether an agent has seen the address says nothing about a VM without an agent. */
export function applicableLinksOf({ links }: Chain): ChainLink[] {
  const hasAgent = links.some(({ link }) => link === 'agent');
  return links.filter(({ is_unseen }) => hasAgent || !is_unseen);
}

/** Words a link for people. "skipped dnsmasq" would name a program that the site may not have. */
export function plainRowOf({ link, status, text, remedy }: ChainLink) {
  return link === 'dnsmasq' && status === 'skipped'
    ? { status: 'note' as const, title: 'DHCP', text, remedy }
    : { status, title: LINK_TITLES[link], text, remedy };
}

/** Returns the first broken link, or else one that `ippool status` lists as a note, such as a past conflict. */
export function mainFindingOf({ links }: Chain): ChainLink | undefined {
  return links.find(({ status }) => status === 'broken') ?? links.find(({ code }) => code !== undefined);
}

/** Says what is wrong, or that nothing is. */
export function verdictOf(chain: Chain): string {
  const finding = mainFindingOf(chain);
  if (finding?.status === 'broken') {
    return `${finding.code === 'address_conflict' ? 'Address conflict: ' : ''}${finding.text}.`;
  }

  const links = applicableLinksOf(chain);
  const allClear = links.length < chain.links.length ? "No problem in ippool's records." : 'No problem found.';
  const unknown = unknownTitlesOf(links.filter((link) => link !== finding));
  const verdict = finding ? `Nothing is broken now. ${finding.text}.` : allClear;
  return unknown === '' ? verdict : `${verdict} Could not check: ${unknown}.`;
}

/** Lists the titles of the links whose state ippool cannot tell. */
function unknownTitlesOf(links: readonly ChainLink[]): string {
  return [...new Set(links.flatMap(({ link, status }) => (status === 'unknown' ? LINK_TITLES[link] : [])))].join(', ');
}
