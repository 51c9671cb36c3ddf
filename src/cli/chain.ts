// Finds and prints the chain of a VM, for `ippool why`.
import colors from 'picocolors';
import { isRunning, LINK_TITLES, NOT_CHECKED, verdictOf } from '../api/chain-words.ts';
import type { Chain } from '../api/schemas/why.ts';
import { ApiError, type Client } from '../client/client.ts';
import { PoolError } from '../errors.ts';
import { parseAddress } from '../net/address.ts';
import { nearestHostName } from '../net/host-name.ts';
import { parseMac } from '../net/mac.ts';
import type { Diagnosis } from './doctor/diagnosis.ts';
import { formerVmIdOf, shownVmIdOf } from './find-vm.ts';
import { wrap } from './help/wrap.ts';
import type { Output } from './output/output.ts';
import { printable } from './output/printable.ts';

const STATUS_WIDTH = 'unknown'.length;
const TITLE_WIDTH = 'Allocation'.length;
/** How many VMs a message names. */
const MAX_NAMED = 5;

/** @param text an ID, which always wins, or a name, a VMID, an address, or a MAC @throws PoolError `allocation_not_found` */
export async function findChain(client: Client, text: string, vrf: string | undefined): Promise<Chain> {
  const mac = parseMac(text);
  const filter = parseAddress(text) ? { ip: text } : mac === undefined ? undefined : { mac };
  if (!filter || (await isId(client, text))) return chainNamed(client, text, vrf);
  const owners = new Set<string>();
  for await (const { vm_id } of client.allocations.list({ ...filter, vrf })) if (vm_id) owners.add(vm_id);
  if (owners.size > 1) {
    const vm_ids = [...owners].slice(0, MAX_NAMED);
    const message = `Several VMs have ${text} (${vm_ids.join(', ')}): use the ID of one`;
    throw new PoolError('allocation_not_found', message, { ...filter, vm_ids });
  }
  // The service may know the MAC from a refused start.
  const [id = mac] = owners;
  if (id !== undefined) return client.vms.why(id, { vrf });
  throw new PoolError('allocation_not_found', `No VM has ${text}: see ippool address ${text}`, filter);
}

async function chainNamed(client: Client, text: string, vrf: string | undefined): Promise<Chain> {
  const id = await shownVmIdOf(client, text, vrf);
  const chain = await client.vms.why(id, { vrf }).catch((error: unknown) => {
    // A name such as `Windows 11` is no valid ID, but its start may have been refused.
    const hostname = nearestHostName(id);
    if (!(error instanceof ApiError) || error.status !== 400 || hostname === undefined) throw error;
    return client.vms.why(hostname, { vrf });
  });
  if (chain.broken !== 'allocation' || chain.refused_start || id !== text) return chain;
  const deleted = await formerVmIdOf(client, text, vrf);
  return deleted === text ? chain : client.vms.why(deleted, { vrf });
}

/** Adds findings about the firewall of the VM's host to the link of that host. */
export function withFirewall(chain: Chain, findings: readonly Diagnosis[]): Chain {
  const statuses = { ok: 'ok', unknown: 'unknown', warning: 'unknown', problem: 'broken' } as const;
  const added = findings.map(({ level, what, remedy = null }) => {
    return { link: 'host' as const, status: statuses[level], text: `Firewall on ${what}`, remedy };
  });
  const links = [...chain.links];
  links.splice(links.findLastIndex(({ link }) => link === 'host') + 1, 0, ...added);
  return withLinks(chain, links);
}

/** Breaks the link of an agent that the service still takes for online, and leaves out what that agent reported last. */
export function withSilentAgent(chain: Chain, host: string): Chain {
  const online = chain.links.find(({ link, status }) => link === 'agent' && status === 'ok');
  const silent = {
    link: 'agent',
    status: 'broken',
    text: `The agent on ${host} does not answer`,
    remedy: `Run ippool doctor on ${host}`,
  } as const;
  const links = chain.links.filter(({ link }) => !['dnsmasq', 'start', 'lease'].includes(link));
  return withLinks(
    chain,
    links.map((each) => (each === online ? silent : each)),
  );
}

function withLinks(chain: Chain, links: Chain['links']): Chain {
  return { ...chain, links, broken: links.find(({ status }) => status === 'broken')?.link ?? null };
}

async function isId(client: Client, text: string): Promise<boolean> {
  try {
    await client.vms.get(text);
    return true;
  } catch (error) {
    if (error instanceof ApiError && [400, 404].includes(error.status)) return false;
    throw error;
  }
}

/** One line for each link, with its remedy below it. */
export async function printChain(out: Output, chain: Chain, isFirewallChecked: boolean): Promise<void> {
  const { vm_id, links, refused_start: refused } = chain;
  const color = colors.createColors(out.stdout.isTTY === true && colors.isColorSupported);
  const paint = { ok: color.green, broken: color.red, unknown: color.yellow, skipped: color.dim };
  const fit = (text: string, indent = 0) => wrap(printable(text), indent, out.columns);
  const indent = STATUS_WIDTH + TITLE_WIDTH + 6;
  await out.line(fit(`VM ${vm_id}:`));
  for (const { link, status, text, remedy } of links) {
    const head = `${paint[status](status.padEnd(STATUS_WIDTH))}  ${LINK_TITLES[link].padEnd(TITLE_WIDTH)}`;
    await out.line(`  ${head}  ${fit(text, indent)}`);
    if (remedy !== null) await out.line(`${' '.repeat(indent)}→ ${fit(remedy, indent + 2)}`);
  }
  if (refused && !links.some(({ remedy }) => remedy === refused.text)) {
    const where = refused.host === null ? '' : ` on ${refused.host}`;
    await out.line(`\n${fit(`Latest refused start, at ${refused.at}${where}: ${refused.text}`)}`);
  }
  if (out.stdout.isTTY !== true) return out.line(`\n${pipedVerdictOf(chain)}`);
  await out.line(`\n${fit(verdictOf(chain))}`);
  if (chain.broken === null && isRunning(chain) && !isFirewallChecked) await out.line(fit(NOT_CHECKED));
}

/** Scripts may compare these words. */
function pipedVerdictOf(chain: Chain): string {
  const hasUnknown = chain.links.some(({ status }) => status === 'unknown');
  return verdictOf(chain, hasUnknown ? 'No broken link found' : 'No link is broken');
}
