// Sites in which the count of available addresses misleads, each with the number of VMs that really fit.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { ippool } from '../../../cli/in-process.ts';
import { macOf, startSite } from '../../../features/hypervisors/hosts/site.ts';

/** Returns `count` addresses of 10.9.0.0/24. */
export const ipsFrom = (first: number, count: number) =>
  Array.from({ length: count }, (_, index) => `10.9.0.${first + index}`);

/** Starts a service whose default network, `lan`, has a gateway and no VMs. */
export async function startRoomSite(t: TestContext, cidr = '10.9.0.0/24') {
  const site = await startSite(t, { cidr });
  const { admin, url } = site;
  const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });
  const get = (path: string) => fetch(url + path, { headers: { authorization: `Bearer ${secret}` } });

  const run = async (line: string, columns?: number) => {
    const result = await ippool(line.split(' '), { env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret }, columns });
    return { ...result, stdout: stripVTControlCharacters(result.stdout) };
  };
  const must = async (...lines: string[]) => {
    for (const line of lines) {
      const { code, stderr } = await run(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
    }
  };

  const lease = async (ips: string[]) => {
    const resources = ips.map((ip) => ({ kind: 'address', id: ip, ip, source: 'lease' }) as const);
    await admin.discovery.push({ provider: 'dhcp1', listings: [{ kind: 'address', complete: true, resources }] });
  };
  /** Reports the static addresses of Proxmox guests, and pins. */
  const configure = async (ips: string[], pinned: string[] = []) => {
    const inventory = ips.map((ip, index) => ({
      vm_id: `guest${index}`,
      vmid: String(100 + index),
      kind: 'VM',
      host: 'hv1',
      name: `guest${index}`,
      addresses: [{ ip, mac: `52:54:00:00:01:${index.toString(16).padStart(2, '0')}`, vrf: 'default' }],
    }));
    const pins = [{ binding: 0, addresses: pinned.map((ip) => ({ ip, mac: macOf(7) })) }];
    await (await site.agentOf('hv1')).report({ inventory, pins });
  };

  let vms = 0;
  /** Returns whether a new VM has got an address. */
  const addVm = (pool?: string) =>
    admin.allocations.create({ network: 'lan', vm_id: `new${vms++}`, pool }).then(
      () => true,
      ({ code, message }) => {
        assert.match(code, /^(pool_exhausted|quota_exceeded|network_draining)$/, message);
        return false;
      },
    );
  const room = async (pool?: string) => {
    const stats = await admin.networks.stats('lan');
    return pool === undefined ? stats : stats.pools!.find(({ name }) => name === pool)!;
  };

  return { ...site, secret, get, run, must, lease, configure, addVm, room };
}
export type RoomSite = Awaited<ReturnType<typeof startRoomSite>>;

interface Example {
  readonly build: (site: RoomSite) => Promise<unknown>;
  readonly fits: number;
  readonly limit: string;
  readonly pool?: string;
}

const after =
  (...lines: string[]) =>
  ({ must }: RoomSite) =>
    must(...lines);

export const SHORT_SITES: Record<string, Example & { readonly advises: RegExp }> = {
  'unknown devices': {
    build: ({ must, lease }) => must('allocate -k 150').then(() => lease(ipsFrom(152, 100))),
    fits: 3,
    limit: 'devices',
    advises: /drift list/,
  },
  "a network's quota": {
    build: after('network update lan --quota 50', 'allocate -k 47'),
    fits: 3,
    limit: 'network_quota',
    advises: /network update default --quota/,
  },
  "a tenant's quota": {
    build: after('tenant set acme --network lan --quota 50', 'allocate -k 47'),
    fits: 3,
    limit: 'tenant_quota',
    advises: /tenant set acme --quota/,
  },
  'a cool-down': {
    build: after('network update lan --cooldown 1h', 'allocate -k 100', 'allocate -k 150 --vm a', 'release --vm a'),
    fits: 3,
    limit: 'cooldown',
    advises: /--cooldown-policy oldest/,
  },
  'the first of two pools': {
    build: after(
      'pool add a --range 10.9.0.2-10.9.0.128',
      'pool add b --range 10.9.0.129-10.9.0.254',
      'allocate -k 123',
    ),
    fits: 4,
    limit: 'pools',
    advises: /pool list/,
  },
  'a named pool': {
    build: after('pool add web --range 10.9.0.101-10.9.0.150', 'allocate -k 47 --pool web'),
    fits: 3,
    limit: 'addresses',
    pool: 'web',
    advises: /pool update web/,
  },
};

export const HEALTHY_SITES: Record<string, Example> = {
  'the cool-down policy oldest': {
    build: after(
      'network update lan --cooldown 1h --cooldown-policy oldest',
      'allocate -k 53',
      'allocate -k 200 --vm a',
      'release --vm a',
    ),
    fits: 200,
    limit: 'addresses',
  },
  'an inactive network': {
    build: after('allocate -k 10', 'network update lan --status deprecated'),
    fits: 0,
    limit: 'inactive',
  },
  "a network's quota of 0": { build: after('network update lan --quota 0'), fits: 0, limit: 'network_quota' },
  "a tenant's quota of 0": { build: after('tenant set acme --network lan --quota 0'), fits: 0, limit: 'tenant_quota' },
  'a tenth of a quota left': {
    build: after('network update lan --quota 50', 'allocate -k 45'),
    fits: 5,
    limit: 'network_quota',
  },
  'a used /30 and a fully reserved network': {
    build: after(
      'network add 10.2.0.0/30 --name link --gateway first',
      'allocate -n link',
      'network add 10.3.0.0/24 --name routers',
      'reservation add 10.3.0.0/24 -n routers --reason routers',
    ),
    fits: 253,
    limit: 'addresses',
  },
  'static addresses of guests': {
    build: ({ must, configure }) => must('allocate -k 100').then(() => configure(ipsFrom(150, 100))),
    fits: 53,
    limit: 'static_addresses',
  },
};
