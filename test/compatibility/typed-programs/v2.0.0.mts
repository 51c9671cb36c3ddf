// A user's program for release 2.0.0. It is only compiled. Never edit it to make it compile: its users cannot.
import { open, type OpenOptions, type Pool, PoolError } from 'ippool';
import {
  type Allocation,
  type AllocationFilter,
  type AllocationRequest,
  ApiError,
  type BulkResponse,
  Client,
  type ClientOptions,
  type Fetch,
  type Network,
  type NetworkAllocation,
  type NetworkRequest,
  type OfferRequest,
  type OfferResponse,
  type Page,
  type ReconcileRequest,
  type ReconcileResponse,
  type Released,
  type Stats,
  type Tagged,
  Unreachable,
  type Vm,
  type VmAmendment,
  type VmRequest,
} from 'ippool/client';

/** Fails to compile unless the value has the given type, which also must not have become `any`. */
declare function use<Expected>(): <Actual extends Expected>(
  value: Actual,
  ...isAny: 0 extends 1 & Actual ? [never] : []
) => void;
const text = use<string>();
const count = use<number>();
const flag = use<boolean>();

export function connect(token: string | undefined): Client {
  const ownFetch: Fetch = (url, { method, headers, body, signal }) => fetch(url, { method, headers, body, signal });
  const options: ClientOptions = {
    server: 'http://127.0.0.1:8080',
    token,
    actor: 'orchestrator',
    fetch: ownFetch,
    timeout: 5000,
    retryFor: 30_000,
    onWarning: (warning) => text(warning),
  };
  return new Client(options);
}

export async function runVm(ippool: Client, vm_id: string, host: string): Promise<Allocation> {
  const allocation: Allocation = await ippool.ip.allocate(
    { vm_id, host, hostname: 'web', mac: 'auto', lifetime: 'run', take_over: false },
    { network: 'lan' },
  );
  text(allocation.ip);
  text(allocation.vm_id);
  use<string | null | undefined>()(allocation.gateway);
  use<string | null | undefined>()(allocation.mac);
  use<number | undefined>()(allocation.prefix_length);
  text((await ippool.ip.get(vm_id)).ip);
  text(await ippool.vms.config(vm_id, 'kernel-ip', { family: 4 }));

  const stats: Stats = await ippool.ip.stats({ network: 'lan' });
  use<number | string>()(stats.allocated);
  use<number | string>()(stats.available);

  const released: Released = await ippool.ip.release(vm_id, { network: '*', host, ip: allocation.ip });
  text(released.message);
  await ippool.ip.releaseByIp(allocation.ip);
  return allocation;
}

export async function sendLists(ippool: Client, host: string, saved: Allocation[]): Promise<void> {
  const list: ReconcileRequest = { host, complete: true, dry_run: false, live: ['stopped', ...saved] };
  const reconciled: ReconcileResponse = await ippool.reconcile(list);
  for (const { ip, released } of reconciled.missing) {
    text(ip);
    flag(released);
  }
  for (const { problem, remedy } of reconciled.conflicts ?? []) text(problem + remedy);
  for (const { reason } of reconciled.not_restored ?? []) text(reason);

  const offer: OfferRequest = { host, allocations: saved };
  const offered: OfferResponse = await ippool.offer(offer);
  for (const { ip } of offered.restored) text(ip);
}

export async function manageNetwork({ networks, allocations }: Client): Promise<void> {
  const request: NetworkRequest = { name: 'lan', cidr: '10.1.0.0/24', gateway: 'first', strategy: 'lowest' };
  const network: Network = await networks.add(request);
  text(network.id);
  text(network.cidr);
  const { etag }: Tagged<Network> = await networks.getTagged('lan', { vrf: 'default' });
  text(etag);
  await networks.update('lan', { description: 'office', dns_servers: ['10.1.0.53'] }, { ifMatch: etag });
  text((await networks.reserve('lan', { range: '10.1.0.2-10.1.0.9', reason: 'routers' })).id);
  use<Network[]>()(await networks.carve('site', { prefix_length: 24, name: 'web' }));

  const lease = { network: 'lan', vm_id: 'db', ttl: 60, tags: ['db'] } satisfies AllocationRequest;
  const leased: NetworkAllocation = await allocations.create(lease, { idempotencyKey: 'key' });
  use<string | null>()((await allocations.renew(leased.id, { ttl: 3600 })).expires_at);
  await allocations.update(leased.id, { hostname: 'db', labels: { team: 'shop' } });
  use<BulkResponse>()(await allocations.bulk({ requests: [lease], atomic: true }));

  const filter: AllocationFilter = { network: 'lan', tag: 'db', status: 'allocated' };
  for await (const { id } of allocations.list(filter)) await allocations.release(id);
  const page: Page<NetworkAllocation> = await allocations.page(filter, { limit: 10 });
  use<string | undefined>()(page.next);
  await networks.remove('lan', { force: true });
}

export async function manageVm(ippool: Client): Promise<void> {
  const request: VmRequest = { hostname: 'web', nics: [{ name: 'eth0', networks: ['lan'] }] };
  await ippool.vms.set('web', request, { dry_run: false });
  const vm: Vm = await ippool.vms.get('web');
  for (const { ip } of vm.nics.flatMap(({ addresses }) => addresses)) text(ip);
  await ippool.vms.delete('web');

  text((await ippool.tokens.create({ name: 'hv1', role: 'allocator' })).secret);
  for (const { ip } of await ippool.history({ vm_id: 'web' })) text(ip);
  for await (const { resource } of ippool.watch({ type: 'ip_released' })) text(resource);
}

export function explain(error: unknown): void {
  if (error instanceof ApiError) {
    count(error.status);
    text(error.code);
    text(error.requestId);
    use<Readonly<Record<string, unknown>>>()(error.details);
  }
  if (error instanceof Unreachable) text(error.server);
  if (error instanceof PoolError) flag(error.code === 'data_locked');
}

export async function embed(): Promise<void> {
  const options: OpenOptions = {
    data: 'ippool-data',
    requireExisting: true,
    network: '10.5.0.0/24',
    defaultGateway: 'first',
    exclude: ['10.5.0.2-10.5.0.9'],
    strategy: 'round-robin',
    sticky: '1h',
    cooldown: 60,
    actor: 'ci',
    onWarning: (warning) => text(warning),
  };
  const pool: Pool = await open(options);
  await runVm(pool, 'web', 'hv1');
  await pool.close();
  await (await open()).close();
}

export async function endWait(client: Client): Promise<string[]> {
  const awaited = (await client.hosts.listAll()).filter(({ awaited }) => awaited).map(({ name }): string => name);
  for (const name of awaited) await client.hosts.resume(name);
  await client.hosts.resume();
  return awaited;
}

export async function evacuate(client: Client, from: string, host: string): Promise<string[]> {
  const refused: string[] = [];
  for await (const outcome of client.vms.moveEach({ from, host })) {
    if ('error' in outcome) refused.push(`${outcome.vm_id}: ${outcome.error.code}`);
  }
  return refused;
}

export async function addNic(client: Client, vmId: string): Promise<string> {
  const amendment: VmAmendment = { nic_changes: { set: [{ name: 'eth1', networks: ['lan'] }], remove: [] } };
  return (await client.vms.set(vmId, amendment)).vm_id;
}

export async function rotate(client: Client, name: string, secret: string): Promise<string> {
  return (await client.tokens.rotate(name, 3600, secret)).secret;
}
