import type { Client } from '../../src/client/client.ts';
import { formatAddress } from '../../src/base/net/address.ts';
import { parseCidr } from '../../src/base/net/cidr.ts';
import type { IpAllocated, IpReleased, PoolEvent } from '../../src/core/pool/events/events.ts';
import type { Metadata } from '../../src/core/pool/network/metadata.ts';
import { createDataFolder } from '../../src/core/store/journal/create.ts';

const HOUR_MS = 60 * 60 * 1000;
const DAY_MS = 24 * HOUR_MS;
const DAYS = 56;

const CONTAINERS = {
  production: '10.20.0.0/20',
  staging: '10.30.0.0/22',
  offices: '10.40.0.0/14',
  'production-six': 'fd00:20::/48',
};
const AWS = { account: 'aws:123456789012', region: 'eu-west-1', environment: 'production' };
const OWN = { account: 'onprem:ams1', platform: 'kvm', environment: 'production' };
const GCP = { account: 'gcp:shared-services', environment: 'staging' };

/** A network, and how many addresses it had in use eight weeks ago and has now. */
type Sample = readonly [name: string, cidr: string, before: number, now: number, meta?: Metadata, vrf?: string];

/** `office-berlin` is the fullest, but `build` fills up first. */
const NETWORKS: readonly Sample[] = [
  ['web', '10.20.0.0/24', 215, 232, { ...AWS, labels: { team: 'web' } }],
  ['database', '10.20.1.0/24', 90, 118, { ...AWS, labels: { team: 'data' } }],
  ['build', '10.20.2.0/23', 60, 403, { ...OWN, labels: { team: 'platform' } }],
  ['customers', '10.20.8.0/22', 280, 512, OWN],
  ['management', '10.30.0.0/25', 31, 31, GCP],
  ['staging-web', '10.30.1.0/24', 60, 96, { ...GCP, labels: { team: 'web' } }],
  ['office-berlin', '10.40.0.0/26', 58, 58],
  ['office-oslo', '10.41.0.0/22', 22, 22],
  ['lab', '10.20.0.0/24', 30, 40, { account: 'onprem:lab' }, 'blue'],
  ['load-balancers', '10.20.4.0/28', 9, 9, { account: 'onprem:lab' }, 'blue'],
  ['web-six', 'fd00:20::/64', 215, 232, AWS],
  ['a-long-name.as-some-sites-have-them.for-each-of-their-networks', 'fd00:20:0:ab12:3456:789a:bcde:0/112', 9, 9],
];

/** An address that has changed hands, and the VM that had it all of last Tuesday. */
export const REUSED = { ip: '10.20.1.200', onTuesday: 'billing-db-2' } as const;

/** The start of the last Tuesday before today, in local time. */
export function lastTuesday(now: number): Date {
  const day = new Date(now);
  day.setDate(day.getDate() - ((day.getDay() + 4) % 7) - 1);
  day.setHours(0, 0, 0, 0);
  return day;
}

const originAt = (at: number) => ({ at: Math.round(at), actor: 'hv-ams1', request_id: Math.round(at).toString(16) });

function allocationsOf([name, text, before, count, , vrf]: Sample, now: number): IpAllocated[] {
  const cidr = parseCidr(text);
  if (!cidr) throw new Error(`${text} is no CIDR`);
  return Array.from({ length: count }, (_, index) => {
    const day = (Math.max(0, index + 1 - before) / (count + 1 - before)) * DAYS;
    // Growth comes in waves, so that the forecast has a band to show.
    const uneven = Math.min(DAYS - 0.01, day + 0.5 * Math.sin(day) + 1.3 * Math.sin(day / 3));
    return {
      type: 'ip_allocated',
      network: idOf(name),
      ...(vrf !== undefined && { vrf }),
      ip: formatAddress(cidr.family, cidr.base + BigInt(index + 1)),
      vm_id: `${name}-${index}`.slice(-60),
      nic: '',
      ...originAt(now - (DAYS - uneven) * DAY_MS),
    };
  });
}

const idOf = (name: string) => `net_${name.replaceAll(/\W/g, '').slice(0, 16)}`;

/** Writes a data folder with eight weeks of history of a site with some 1,800 addresses. */
export async function writeSample(folder: string, now: number): Promise<void> {
  const origin = originAt(now - DAYS * DAY_MS);
  const tuesday = lastTuesday(now).getTime();
  const handedOver = Math.min(tuesday + 33.3 * HOUR_MS, now);
  const reused = (vm_id: string, at: number): IpAllocated => ({
    type: 'ip_allocated',
    network: idOf('database'),
    ip: REUSED.ip,
    vm_id,
    nic: '',
    ...originAt(at),
  });
  const tenure = (vm_id: string, from: number, until: number): [IpAllocated, IpReleased] => [
    reused(vm_id, from),
    { ...reused(vm_id, until), type: 'ip_released', allocated_at: Math.round(from) },
  ];
  const ended = [
    ...tenure('reports-db-1', tuesday - 19.4 * DAY_MS, tuesday - 3.3 * DAY_MS),
    ...tenure(REUSED.onTuesday, tuesday - 9.6 * HOUR_MS, handedOver),
  ];
  const state = [
    ...Object.entries(CONTAINERS).map(([name, cidr]) => ({
      type: 'container_added' as const,
      network: idOf(name),
      name,
      cidr,
      ...origin,
    })),
    ...NETWORKS.map(([name, cidr, , , meta, vrf]) => ({
      type: 'network_added' as const,
      network: idOf(name),
      name,
      cidr,
      excluded: [],
      strategy: 'round-robin' as const,
      cooldown_seconds: 3600,
      ...(meta && { meta }),
      ...(vrf !== undefined && { vrf }),
      ...origin,
    })),
    ...NETWORKS.flatMap((network) => allocationsOf(network, now)),
    reused('search-db-4', handedOver),
  ] satisfies PoolEvent[];
  const commits = [...ended, ...state].sort((a, b) => a.at - b.at).map((event) => ({ events: [event] }));
  await createDataFolder(folder, { families: ['pool'], events: state }, new Date(now).toISOString(), {
    past: { last: commits.length, count: commits.length, read: (receive) => receive(commits) },
  });
}

/** Adds what has happened today to a service that runs on {@link writeSample}. */
export async function addToday(client: Client): Promise<void> {
  await client.plans.create({
    name: 'new-region',
    container: '10.50.0.0/19',
    blueprint: [{ environment: ['prd', 'stg'] }],
    requirements: [
      { purpose: 'vms', min_hosts: 1000 },
      { purpose: 'storage', min_hosts: 200 },
      { purpose: 'management', min_hosts: 20 },
    ],
  });
  await client.jobs.run('utilization_report', { dry_run: false });
  await client.networks.reserve('customers', { range: '10.20.11.0/26', reason: 'VPN gateways' });
  for await (const { id } of client.allocations.list({ network: 'customers', cidr: '10.20.8.32/29' })) {
    await client.allocations.release(id);
  }
  for (const vm_id of ['preview-17', 'preview-18']) {
    await client.allocations.create({ network: 'staging-web', vm_id, hostname: 'preview.example.net', ttl: 6 * 3600 });
  }
}
