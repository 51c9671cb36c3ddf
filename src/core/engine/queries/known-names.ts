// Matches an allocation against names that ippool does not store literally: its full DNS names, and its VM's name in a hypervisor.
import type { Steps } from '../../../base/collections/steps.ts';
import { canonicalHost, DnsDomains, dnsName, isLabel, nearestHostName } from '../../../base/net/host-name.ts';
import { GLANCE } from '../../../base/timing/time-slicer.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { Network } from '../../pool/network/network.ts';
import { isSameHost } from '../../pool/owner/normalize.ts';

/** Whether a text is a DNS name of an address, or the name of its VM in a hypervisor, such as `my_vm` for the host name `my-vm`. */
export function isKnownAs({ network, allocation }: LocatedAllocation, text: string): boolean {
  const { hostname, meta: { aliases = [], ptr } = {} } = allocation.attributes;
  const space = { domain: network.settings.meta?.domain };
  const domains = new DnsDomains([space]);
  const served = domains.qualifyAll({ name: hostname, aliases }, space);
  const names = [hostname, ptr, served.name, ...aliases, ...served.aliases];
  const readings = [text, dnsName(text) ?? nearestHostName(text), domains.qualify(text, space)];
  return readings.some((reading) => reading !== undefined && names.some((name) => isSameHost(name, reading)));
}

/** Returns the names to look up. Every allocation of these networks for which {@link isKnownAs} accepts the text stores one of them. */
export function* storedNamesFor(text: string, networks: readonly Network[]): Steps<string[]> {
  const readings = [text, nearestHostName(text) ?? text].map(canonicalHost);
  const shortened = readings.flatMap((name) =>
    name.split('.').map((_, index, labels) => labels.slice(0, index + 1).join('.')),
  );

  const domains = new Set<string>();
  for (const { settings } of networks) {
    if (settings.meta?.domain !== undefined) domains.add(settings.meta.domain);
    yield GLANCE;
  }

  const qualified = [...domains].map((domain) => canonicalHost(`${canonicalHost(text)}.${domain}`));
  return [...new Set([...shortened, ...qualified])];
}

/** Returns a lowercase substring to search for. Every allocation for which {@link isKnownAs} accepts the text contains this substring. */
export function stemOf(text: string): string {
  const [label = ''] = text.toLowerCase().slice(0, 63).split('.');
  if (isLabel(label)) return label;
  return label.match(/[a-z\d]+/g)?.sort((a, b) => b.length - a.length)[0] ?? label;
}

/**
 * Whether {@link isKnownAs} may find more than a search for the text itself. Addresses, MACs, labels (`key=value`), and prefixes
 * such as `web-` are not names.
 */
export function mayBeOtherName(text: string): boolean {
  return !isLabel(text) && /^[^.]*[a-z\d]/i.test(text) && !/^[\d./ ]*$|[:=]|-$/.test(text);
}
