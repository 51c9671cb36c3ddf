// Finds the chain of a VM, and adds what its host knows, for `ippool why`.
import type { Chain } from '../api/schemas/why.ts';
import { ApiError, type Client, type Vm } from '../client/client.ts';
import { PoolError } from '../errors.ts';
import { parseAddress } from '../net/address.ts';
import { nearestHostName } from '../net/host-name.ts';
import { parseMac } from '../net/mac.ts';
import type { Diagnosis } from './doctor/diagnosis.ts';
import type { Probe } from './doctor/vm-probes.ts';
import { formerVmIdOf, shownVmIdOf } from './find-vm.ts';

/** How many VMs a message names. */
const MAX_NAMED = 5;

/** @param text an ID, which always wins, or a name, a VMID, an address, or a MAC @throws PoolError `allocation_not_found` */
export async function findChain(client: Client, text: string, vrf: string | undefined): Promise<Chain> {
  const mac = parseMac(text);
  const filter = parseAddress(text) ? { ip: text } : mac === undefined ? undefined : { mac };
  if (!filter || (await findVm(client, text))) return chainNamed(client, text, vrf);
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

/** Breaks the last link if another device has just answered at an address of the VM. */
export function withTakenAddresses(chain: Chain, probes: readonly Probe[] = []): Chain {
  const added = probes
    .filter(({ result }) => result === 'taken')
    .map(({ text, remedy }) => ({ link: 'seen', status: 'broken', text, remedy }) as const);
  return withLinks(chain, [...chain.links, ...added]);
}

function withLinks(chain: Chain, links: Chain['links']): Chain {
  return { ...chain, links, broken: links.find(({ status }) => status === 'broken')?.link ?? null };
}

/** Undefined if no VM with this ID has an address. */
export async function findVm(client: Client, id: string, vrf?: string): Promise<Vm | undefined> {
  try {
    return await client.vms.get(id, { vrf });
  } catch (error) {
    if (error instanceof ApiError && [400, 404].includes(error.status)) return undefined;
    throw error;
  }
}
