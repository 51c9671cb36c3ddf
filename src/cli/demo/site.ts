// The hosts, networks, and VMs of the site that `ippool demo` simulates.
import { createHash } from 'node:crypto';
import type { Client } from '../../client/client.ts';

type NetworkRequest = Parameters<Client['networks']['add']>[0];

export interface DemoVm {
  readonly id: string;
  readonly name: string;
  readonly description: string;
  readonly host: string;
  readonly nics: { mac: string; networks: string[] }[];
  /** The number of days since the VM was created. */
  readonly age: number;
}

/** How far back the history goes. */
export const DAYS = 42;
export const HOSTS = ['hv1', 'hv2', 'hv3', 'hv4'] as const;

const SERVED = { site: 'ams1', gateway: 'first', unique_mac: true, domain: 'ams1.example.net' } as const;
const PRODUCTION = { ...SERVED, environment: 'production' } as const;

export const DEMO_NETWORKS: readonly NetworkRequest[] = [
  { name: 'ams1', cidr: '10.20.0.0/21', kind: 'container', description: 'Data center' },
  { name: 'servers', cidr: '10.20.0.0/25', vlan: 20, description: 'Applications and databases', ...PRODUCTION },
  { name: 'servers6', cidr: 'fd4e:9c21:7b30:20::/64', vlan: 20, description: 'IPv6 of the servers', ...PRODUCTION },
  { name: 'build', cidr: '10.20.1.0/26', vlan: 21, description: 'CI runners', environment: 'development', ...SERVED },
  { name: 'staging', cidr: '10.20.2.0/26', vlan: 22, description: 'Previews', environment: 'staging', ...SERVED },
  { name: 'storage', cidr: '10.20.3.0/27', vlan: 23, description: 'Ceph', site: 'ams1', unique_mac: true, mtu: 9000 },
  { name: 'dmz', cidr: '10.20.4.0/28', vlan: 30, description: 'Reachable from outside', ...PRODUCTION },
];

const SERVERS = ['servers', 'servers6'] as const;
/** The networks of each bridge. All hosts have the same bridges. */
export const BRIDGES = [SERVERS, ['build'], ['staging'], ['storage'], ['dmz']] as const;

/** VMs of one kind: how many there were at first, how many there are today, and the networks of each NIC. */
type Group = readonly [
  name: string,
  description: string,
  before: number,
  today: number,
  ...nics: (readonly string[])[],
];

const GROUPS: readonly Group[] = [
  ['web', 'Shop front end', 8, 14, SERVERS],
  ['api', 'Order service', 6, 10, SERVERS],
  ['db', 'PostgreSQL', 4, 6, SERVERS, ['storage']],
  ['cache', 'Redis', 3, 4, SERVERS],
  ['proxy', 'Load balancer', 3, 4, ['dmz']],
  ['mail', 'Mail relay', 1, 1, ['dmz']],
  ['git', 'Source code', 1, 1, SERVERS, ['storage']],
  ['wiki', 'Team wiki', 1, 1, SERVERS],
  ['monitor', 'Prometheus and Grafana', 1, 2, SERVERS],
  ['runner', 'CI runner', 10, 53, ['build']],
  ['preview', 'Preview of a branch', 4, 24, ['staging']],
];

export function demoVms(): DemoVm[] {
  return GROUPS.flatMap(([kind, description, before, today, ...nics]) =>
    Array.from({ length: today }, (_, index): DemoVm => {
      const name = today === 1 ? kind : `${kind}${index + 1}`;
      // A digest looks random, and is the same in every run.
      const digest = createHash('sha256').update(name).digest();
      const progress = index < before ? 0 : (index - before + digest.readUInt8(31) / 256) / (today - before);
      const hosts = index < before ? HOSTS : HOSTS.slice(0, 3);
      return {
        id: digest.toString('hex', 0, 16).replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-'),
        name,
        description,
        host: hosts[index % hosts.length] ?? HOSTS[0],
        nics: nics.map((networks, nic) => ({
          mac: `52:54:00${digest.toString('hex', 16 + 3 * nic, 19 + 3 * nic).replaceAll(/../g, ':$&')}`,
          networks: [...networks],
        })),
        age: DAYS * (1 - progress),
      };
    }),
  );
}
