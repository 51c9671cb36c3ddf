// The link of a VM's DNS name.
import { Domains, isInDomain } from '../../net/host-name.ts';
import { broken, brokenBy, type Finding, type Findings, ok, skipped, unknown } from './finding.ts';
import type { SiteDnsStatus, Sources, Subject } from './subject.ts';

/** An update that takes longer is stuck; seconds. */
const MAX_LAG = 5;

/** Undefined if ippool publishes no name for the address. @param delivery the links before this one */
export function nameLink(sources: Sources, subject: Subject, delivery: Findings): Finding | undefined {
  const { network, allocation, ip } = subject;
  const { hostname } = allocation.attributes;
  const space = { domain: network.settings.meta?.domain };
  const site = space.domain === undefined ? undefined : sources.siteDns?.();
  const hasDnsmasq = delivery.lease !== undefined;
  if ((!site && !hasDnsmasq) || allocation.size > 1n) return undefined;
  if (hostname === undefined) return skipped(`${ip} has no host name`);
  const name = new Domains([space]).qualify(hostname, space);
  if (name === undefined)
    return broken(
      `DNS cannot serve the host name "${hostname}" of ${ip}`,
      `Use letters, digits, and hyphens, and dots only in a network with a domain: ippool allocation edit ${ip} --hostname NAME`,
    );
  const inSite = site && inSiteDns(subject, name, site);
  if (inSite ?? !hasDnsmasq) return inSite;
  return delivery.dnsmasq?.status === 'ok' ? ok(name) : unknown(`dnsmasq may not serve ${name}`);
}

/** Undefined if no zone has the name. */
function inSiteDns({ scope }: Subject, name: string, { active, zones }: SiteDnsStatus): Finding | undefined {
  if (!active) return unknown(`Only the node that updates the DNS server knows whether it has ${name}`);
  const [zone] = zones.filter((each) => isInDomain(name, each.zone)).sort((a, b) => b.zone.length - a.zone.length);
  if (!zone) return undefined;
  const problem = zone.error ?? zone.problems.find((text) => text.split(/[.,:]?(?: |$)/).includes(name));
  if (problem !== undefined) return brokenBy(scope, problem, `ippool cannot update ${name} in the DNS server`);
  const isCertain = zone.failed_names === zone.problems.length && zone.lag_seconds <= MAX_LAG;
  return isCertain ? ok(name) : unknown(`The DNS server lacks some updates, which may include ${name}`);
}
