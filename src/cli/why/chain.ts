// For `ippool why`: fetches a VM's chain of checks (its "links"), and adds the results of checks made on the VM's host.
import { shellWord } from '../../base/shell-quote.ts';
import type { Chain } from '../../api/schemas/why.ts';
import { ApiError, type Client, type Vm } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { parseAddress } from '../../base/net/address.ts';
import { nearestHostName } from '../../base/net/host-name.ts';
import { parseMac } from '../../base/net/mac.ts';
import type { Diagnosis } from '../doctor/diagnosis.ts';
import type { VmProbe } from '../doctor/vm-probes.ts';
import { formerVmIdOf, livingNamesakeOf, shownVmIdOf } from '../find/find-vm.ts';

/** The maximum number of VMs that an error message lists. */
const MAX_NAMED = 5;

/**
 * Finds a VM, and returns its chain.
 *
 * @param text a VM's ID, name, VMID, address, or MAC; a match by ID takes precedence
 *
 * @throws PoolError `allocation_not_found`
 */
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
  // If no allocation has the MAC, ask by the MAC itself: the service may know it from a refused start.
  const [id = mac] = owners;
  if (id !== undefined) return client.vms.why(id, { vrf });
  throw new PoolError('allocation_not_found', `No VM has ${text}: see ippool address ${shellWord(text)}`, filter);
}

async function chainNamed(client: Client, text: string, vrf: string | undefined): Promise<Chain> {
  const id = await shownVmIdOf(client, text, vrf);
  const chain = await client.vms.why(id, { vrf }).catch((error: unknown) => {
    // A name such as `Windows 11` is not a valid ID. Retry with the host name derived from it, which may match a refused start.
    const hostname = nearestHostName(id);
    if (!(error instanceof ApiError) || error.status !== 400 || hostname === undefined) throw error;
    return client.vms.why(hostname, { vrf });
  });
  if (chain.broken !== 'allocation' || id !== text) return chain;
  const other =
    (await livingNamesakeOf(client, text, vrf)) ?? (chain.refused_start ? text : await formerVmIdOf(client, text, vrf));
  return other === text ? chain : client.vms.why(other, { vrf });
}

/** Inserts the firewall findings of the VM's host after the chain's `host` links. */
export function withFirewall(chain: Chain, findings: readonly Diagnosis[]): Chain {
  const statuses = { ok: 'ok', unknown: 'unknown', warning: 'unknown', problem: 'broken' } as const;
  const added = findings.map(({ level, what, remedy = null }) => {
    return { link: 'host' as const, status: statuses[level], text: `Firewall on ${what}`, remedy };
  });
  const links = [...chain.links];
  links.splice(links.findLastIndex(({ link }) => link === 'host') + 1, 0, ...added);
  return withLinks(chain, links);
}

/**
 * Marks the `agent` link as broken although the service still considers the agent online, and drops the links that depend on the agent's
 * last report.
 */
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

/** Appends a broken link for each address of the VM at which another device has just answered a probe. */
export function withTakenAddresses(chain: Chain, probes: readonly VmProbe[] = []): Chain {
  const added = probes
    .filter(({ result }) => result === 'taken')
    .map(({ text, remedy }) => ({ link: 'seen', status: 'broken', text, remedy }) as const);
  return withLinks(chain, [...chain.links, ...added]);
}

function withLinks(chain: Chain, links: Chain['links']): Chain {
  return { ...chain, links, broken: links.find(({ status }) => status === 'broken')?.link ?? null };
}

/** Returns undefined if no VM with this ID has an address. */
export async function findVm(client: Client, id: string, vrf?: string): Promise<Vm | undefined> {
  try {
    return await client.vms.get(id, { vrf });
  } catch (error) {
    if (error instanceof ApiError && [400, 404].includes(error.status)) return undefined;
    throw error;
  }
}
