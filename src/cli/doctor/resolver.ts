// Checks whether programs on this host can use the names of VMs. That is optional, so no finding changes doctor's exit code.
import { isLeaseLabel } from '../../dnsmasq/lease-labels.ts';
import { isInRanges } from '../../net/range.ts';
import { runProgram } from '../../linux/program.ts';
import { routerLinesOf } from '../setup/domain.ts';
import { readTextIfExists } from '../setup/files.ts';
import { hasResolved, isKnownToResolved, NSS_ADVICE } from '../setup/libvirt/resolved.ts';
import type { Programs } from '../setup/programs.ts';
import { bindingOf, selectorOf, type SetupSegment } from '../setup/record.ts';
import { type Diagnosis, offer, ok, unknown } from './diagnosis.ts';
import { servedLines } from './served-lines.ts';

const ABOUT = 'Names';
const LOOKUP_MS = 5000;
const DOMAIN_OPTION = /^(?:tag:[^,]+,)+option:domain-name,(.+)$/;

interface NamedVm {
  readonly ip: string;
  readonly name: string;
}

/** Looks up one VM of a segment as ssh would. @param repair the advice to run setup, to which flags can be added */
export async function checkResolver(segment: SetupSegment, programs: Programs, repair: string): Promise<Diagnosis[]> {
  const { libvirt_network, bridge, dedicated_domain } = segment;
  const vm = sampleVmOf(segment);
  if (!vm) return [];
  const { ip, name } = vm;
  const [short = name] = name.split('.');
  const [byShort, byName] = await Promise.all([lookUp(short, programs), lookUp(name, programs)]);
  const subject = `${libvirt_network ?? bridge}: this host`;
  if (byShort.includes(ip)) return [ok(ABOUT, `${subject} resolves ${short} to ${ip}`)];
  if (byName.includes(ip)) {
    const what = `${subject} resolves ${name} to ${ip}`;
    const [other] = byShort;
    if (other !== undefined)
      return [offer(ABOUT, `${what}, but ${short} to ${other}`, 'use the full name, or rename the VM')];
    return [offer(ABOUT, what, `to use ${short} alone, add ${name.slice(short.length + 1)} to its search domains`)];
  }
  const what = `${subject} does not resolve ${name} to ${ip}`;
  const remedy = await remedyFor(segment, vm, programs, repair);
  return [dedicated_domain === undefined ? offer(ABOUT, what, remedy) : unknown(ABOUT, what, remedy)];
}

/** Prefers a VM with a lease, because libnss-libvirt knows no other. */
function sampleVmOf(segment: SetupSegment): NamedVm | undefined {
  const { dnsmasq, leases_file, networks = [] } = bindingOf(segment);
  const vms = servedLines(dnsmasq, 'hosts').flatMap((line) => {
    const [ip = '', name = ''] = line.split(' ');
    // A resolver takes a number, such as a Proxmox VM ID, for an address.
    return isInRanges(networks, ip) && !isLeaseLabel(name) && !/^\d+(?:\.|$)/.test(name) ? [{ ip, name }] : [];
  });
  const leases = (leases_file && readTextIfExists(leases_file)) ?? '';
  const preferred = vms.filter(({ ip }) => !ip.includes(':'));
  return preferred.find(({ ip }) => leases.includes(`"${ip}"`)) ?? preferred[0] ?? vms[0];
}

/** Returns the addresses of a name. It runs getent, because a lookup in this process could not be cancelled. */
async function lookUp(name: string, { environment }: Programs): Promise<string[]> {
  const signal = AbortSignal.timeout(LOOKUP_MS);
  const run = runProgram({ program: 'getent', args: ['ahosts', name], package: 'libc-bin', environment, signal });
  const { stdout } = await run.catch(() => ({ stdout: '' }));
  return stdout.match(/^\S+/gm) ?? [];
}

async function remedyFor(segment: SetupSegment, vm: NamedVm, programs: Programs, repair: string): Promise<string> {
  const { libvirt_network, bridge, dedicated_domain } = segment;
  if (libvirt_network !== undefined && !(await hasResolved(programs))) return NSS_ADVICE;
  if (dedicated_domain === undefined || !vm.name.endsWith(`.${dedicated_domain}`)) {
    const [domain, command] = [domainToAdvise(segment, vm), `${repair} ${selectorOf(segment)}`];
    return domain === undefined
      ? `if its domain contains only VMs, ${command} --dedicated-domain`
      : `if ${domain} contains only VMs, ${command} --domain ${domain} --dedicated-domain`;
  }
  if (libvirt_network === undefined) {
    const [server = ''] = await routerLinesOf(segment, programs).catch(() => []);
    return `give your router the line ${server}, and let this host ask the router. For all lines, ${repair} --bridge ${bridge} --dedicated-domain`;
  }
  return (await isKnownToResolved(segment, programs))
    ? 'let programs ask systemd-resolved: /etc/resolv.conf must be a link to /run/systemd/resolve/stub-resolv.conf'
    : repair;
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
