// Checks whether programs on this host can use the names of VMs. That is optional, so no finding changes doctor's exit code.
import { isLeaseLabel } from '../../features/hypervisors/dnsmasq/lease-labels.ts';
import { isInRanges } from '../../base/net/range.ts';
import { runProgram } from '../../base/linux/program.ts';
import { routerLinesOf } from '../setup/domain.ts';
import { readTextIfExists } from '../setup/files.ts';
import { hasCarrier, hasResolved, isKnownToResolved, NSS_ADVICE } from '../setup/libvirt/resolved.ts';
import type { Programs } from '../setup/programs.ts';
import { bindingOf, selectorOf, type SetupSegment } from '../setup/record.ts';
import { type Diagnosis, offer, ok, unknown } from './diagnosis.ts';
import { servedLines } from './served-lines.ts';

const ABOUT = 'Names';
const LOOKUP_MS = 5000;
const MAX_SAMPLES = 100;
const DOMAIN_OPTION = /^(?:tag:[^,]+,)+option:domain-name,(.+)$/;

interface NamedVm {
  readonly ip: string;
  readonly name: string;
}

/**
 * Looks up one VM of a segment as ssh would.
 *
 * @param repair the advice to run setup, to which flags can be added
 * @param networks the segment's networks, if the service has listed them
 */
export async function checkResolver(
  segment: SetupSegment,
  programs: Programs,
  repair: string,
  networks: readonly { cidr: string; ranges: readonly string[] }[] = [],
): Promise<Diagnosis[]> {
  const { libvirt_network, bridge, dedicated_domain } = segment;
  const isOurs = ({ ip }: NamedVm) =>
    !networks.some(({ cidr, ranges }) => isInRanges([cidr], ip) && ranges.length > 0 && !isInRanges(ranges, ip));
  const vms = namedVmsOf(segment);
  const vm =
    libvirt_network === undefined
      ? ((await leastKnownOf(vms.filter(isOurs), programs)) ?? vms[0])
      : leasedVmOf(segment, vms);
  if (!vm) return [];

  const { ip, name } = vm;
  const [short = name] = name.split('.');
  const [byShort, byName] = await Promise.all([lookUp([short], programs), lookUp([name], programs)]);
  const subject = `${libvirt_network ?? bridge}: this host`;
  if (libvirt_network === undefined && !isOurs(vm) && [...byShort, ...byName].includes(ip)) {
    const what = `${subject} resolves ${short}, but the router may know that name without ippool`;
    return [unknown(ABOUT, what, 'start a new VM, and run ippool doctor again')];
  }

  if (byShort.includes(ip)) return [ok(ABOUT, `${subject} resolves ${short} to ${ip}`)];
  if (byName.includes(ip)) {
    const what = `${subject} resolves ${name} to ${ip}`;
    const [other] = byShort;
    if (other !== undefined) {
      return [offer(ABOUT, `${what}, but ${short} to ${other}`, 'use the full name, or rename the VM')];
    }
    return [offer(ABOUT, what, `to use ${short} alone, add ${name.slice(short.length + 1)} to its search domains`)];
  }

  const what = `${subject} does not resolve ${name} to ${ip}`;
  const remedy = await remedyFor(segment, vm, programs, repair);
  return [dedicated_domain === undefined ? offer(ABOUT, what, remedy) : unknown(ABOUT, what, remedy)];
}

/** Returns the VMs that have a name, those with an IPv4 address if there are any. */
function namedVmsOf(segment: SetupSegment): NamedVm[] {
  const { dnsmasq, networks = [] } = bindingOf(segment);
  const vms = servedLines(dnsmasq, 'hosts').flatMap((line) => {
    const [ip = '', name = ''] = line.split(' ');
    // A resolver takes a number, such as a Proxmox VM ID, for an address.
    return isInRanges(networks, ip) && !isLeaseLabel(name) && !/^\d+(?:\.|$)/.test(name) ? [{ ip, name }] : [];
  });
  const preferred = vms.filter(({ ip }) => !ip.includes(':'));
  return preferred.length > 0 ? preferred : vms;
}

/** Prefers a VM with a lease, because libnss-libvirt knows no other. */
function leasedVmOf(segment: SetupSegment, vms: readonly NamedVm[]): NamedVm | undefined {
  const { leases_file } = bindingOf(segment);
  const leases = (leases_file && readTextIfExists(leases_file)) ?? '';
  return vms.find(({ ip }) => leases.includes(`"${ip}"`)) ?? vms[0];
}

/** Prefers a VM that this host does not resolve, because a router may know the guests that it served before ippool. */
async function leastKnownOf(vms: readonly NamedVm[], programs: Programs): Promise<NamedVm | undefined> {
  if (vms.length < 2) return vms[0];
  const samples = vms.filter((_, index) => index % Math.ceil(vms.length / MAX_SAMPLES) === 0);
  const found = await lookUp(
    samples.map(({ name }) => name),
    programs,
  );
  return samples.find(({ ip }) => !found.includes(ip)) ?? vms[0];
}

/** Returns the addresses of some names. It runs getent, because a lookup in this process could not be cancelled. */
async function lookUp(names: readonly string[], { environment }: Programs): Promise<string[]> {
  const signal = AbortSignal.timeout(LOOKUP_MS);
  const run = runProgram({ program: 'getent', args: ['ahosts', ...names], package: 'libc-bin', environment, signal });
  const { stdout } = await run.catch(() => ({ stdout: '' }));
  return stdout.match(/^\S+/gm) ?? [];
}

async function remedyFor(segment: SetupSegment, vm: NamedVm, programs: Programs, repair: string): Promise<string> {
  const { libvirt_network, bridge, dedicated_domain } = segment;
  if (libvirt_network !== undefined && !(await hasResolved(programs))) return NSS_ADVICE;
  if (dedicated_domain === undefined || !vm.name.endsWith(`.${dedicated_domain}`)) {
    const domain = domainToAdvise(segment, vm);
    const command = `${repair} ${selectorOf(segment)}`;
    return domain === undefined
      ? `if its domain contains only VMs, ${command} --dedicated-domain`
      : `if ${domain} contains only VMs, ${command} --domain ${domain} --dedicated-domain`;
  }
  if (libvirt_network === undefined) {
    const [server = ''] = await routerLinesOf(segment, programs).catch(() => []);
    return `give your router the line ${server}, and let this host ask the router. For all lines, ${repair} --bridge ${bridge} --dedicated-domain`;
  }
  if (!(await isKnownToResolved(segment, programs))) return repair;
  return hasCarrier(segment)
    ? 'let programs ask systemd-resolved: /etc/resolv.conf must be a link to /run/systemd/resolve/stub-resolv.conf'
    : 'start a VM on that network, and run ippool doctor again';
}

/**
 * Returns the domain that a segment's guests get by DHCP, or an example if they get none. A VM's name does not show the domain, because
 * its own part may have dots. A wrong domain would rename every VM, so the result is undefined for several domains, and for IPv6, which
 * has no such option.
 */
function domainToAdvise(segment: SetupSegment, { ip }: NamedVm): string | undefined {
  const options = servedLines(bindingOf(segment).dnsmasq, 'options');
  const [domain, another] = new Set(options.flatMap((line) => DOMAIN_OPTION.exec(line)?.[1] ?? []));
  if (ip.includes(':') || another !== undefined) return undefined;
  return domain ?? (segment.libvirt_network === undefined ? 'vm.example.com' : 'vm.internal');
}
