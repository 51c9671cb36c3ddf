import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { startSite } from '../../../support/site.ts';
import { sized } from '../../../support/size.ts';

/** A network as bare facts. */
interface ModelNetwork {
  readonly cidr: string;
  readonly vrf: string;
  readonly family: 4 | 6;
  /** All addresses that VMs can have. */
  readonly hosts: readonly string[];
  /** Those of its pool. */
  readonly vip: readonly string[];
  site: string;
  team: string;
  drain: boolean;
  /** The quotas of the network and of its pool. */
  most: number;
  readonly mostVips: number;
  readonly owners: Map<string, string>;
}

interface Selector {
  readonly site: string | undefined;
  readonly team: string | undefined;
  readonly family: 4 | 6 | undefined;
  readonly vrf: string | undefined;
  readonly pool: 'vip' | undefined;
}

/** In the order in which they are chosen: by VRF, family, and address. */
function networks(): ModelNetwork[] {
  const make = (vrf: string, base: string, first: number, count: number, vips: number): ModelNetwork => {
    const family = base.includes(':') ? 6 : 4;
    const hosts = Array.from({ length: count }, (_, n) => `${base}${first + n}`);
    const cidr = `${base}${family === 6 ? '' : '0'}/${family === 6 ? 126 : 29}`;
    const facts = { site: 'a', team: 'web', drain: false, most: 9, mostVips: 1, owners: new Map<string, string>() };
    return { cidr, vrf, family, hosts, vip: hosts.slice(0, vips), ...facts };
  };
  return [
    make('default', '10.0.0.', 1, 6, 2),
    make('default', '10.0.1.', 1, 6, 6),
    make('default', 'fd00::', 1, 3, 1),
    make('blue', '10.0.0.', 1, 6, 0),
    make('blue', 'fd00::', 1, 3, 3),
  ];
}

/** What the documentation promises: an address, or the code of the error. */
function choose(all: readonly ModelNetwork[], vm: string, { pool, ...wish }: Selector): string {
  const matching = all.filter(
    ({ site, team, family, vrf, vip }) =>
      (wish.site ?? site) === site &&
      (wish.team ?? team) === team &&
      (wish.family ?? family) === family &&
      (wish.vrf ?? vrf) === vrf &&
      (pool === undefined || vip.length > 0),
  );
  for (const { owners } of matching) for (const [ip, owner] of owners) if (owner === vm) return ip;
  const refusals: string[] = [];
  for (const { hosts, vip, drain, most, mostVips, owners } of matching) {
    const outside = hosts.filter((ip) => !vip.includes(ip));
    const isVip = pool !== undefined || outside.length === 0;
    const ip = (isVip ? vip : outside).find((each) => !owners.has(each));
    const isFull = owners.size >= most || (isVip && vip.filter((each) => owners.has(each)).length >= mostVips);
    if (!drain && ip !== undefined && !isFull) {
      owners.set(ip, vm);
      return ip;
    }
    refusals.push(drain ? 'network_draining' : ip === undefined ? 'pool_exhausted' : 'quota_exceeded');
  }
  return refusals.includes('pool_exhausted') ? 'pool_exhausted' : (refusals.at(-1) ?? 'network_not_found');
}

const optional = <T>(...values: readonly T[]) => fc.option(fc.constantFrom(...values), { nil: undefined });
const selector = fc.record({
  site: optional('a', 'b'),
  team: optional('web', 'db'),
  family: optional(4 as const, 6 as const),
  vrf: optional('default', 'blue'),
  pool: fc.option(fc.constant('vip' as const), { nil: undefined, freq: 3 }),
});
const command = fc.oneof(
  { weight: 8, arbitrary: fc.record({ vm: fc.integer({ min: 0, max: 30 }), selector }) },
  { weight: 2, arbitrary: fc.record({ release: fc.nat() }) },
  {
    weight: 1,
    arbitrary: fc.record({
      change: fc.nat(4),
      to: fc.record({
        site: fc.constantFrom('a', 'b'),
        team: fc.constantFrom('web', 'db'),
        drain: fc.boolean(),
        most: fc.constantFrom(1, 2, 9),
      }),
    }),
  },
);

describe('an allocation that selects a network', () => {
  it('random allocation requests that select networks by site or label get the same addresses as from a simple reference implementation', async () => {
    const property = fc.property(fc.array(command, { minLength: 20, maxLength: 60 }), async (commands) => {
      const site = await startSite({ cidr: '172.16.0.0/30', drain: true });
      const all = networks();
      const ids: string[] = [];
      for (const { cidr, vrf, vip, mostVips, site: at, team } of all) {
        const pools = vip.length > 0 && [{ name: 'vip', range: `${vip[0]!}-${vip.at(-1)!}`, max_addresses: mostVips }];
        const settings = { vrf, gateway: 'none', strategy: 'lowest', site: at, labels: { team }, pools: pools || null };
        ids.push((await site.add(cidr, settings)).id);
      }
      for (const each of commands) {
        if ('vm' in each) {
          const { site: at, team, family, vrf, pool } = each.selector;
          const select = { site: at ?? (team === undefined ? 'a' : undefined), family, labels: team && { team } };
          const vm_id = `vm-${each.vm}`;
          const { body, text } = await site.post<{ ip?: string; code?: string }>('/allocations', {
            select,
            vm_id,
            vrf,
            pool,
          });
          assert.equal(body.ip ?? body.code, choose(all, vm_id, { ...each.selector, site: select.site }), text);
        } else if ('release' in each) {
          const given = all.flatMap(({ owners }, n) => [...owners.keys()].map((ip) => [n, ip] as const));
          const [n, ip] = given[each.release % Math.max(1, given.length)] ?? [];
          if (n === undefined || ip === undefined) continue;
          const { vrf, owners } = all[n]!;
          const { body } = await site.get<{ id: string }[]>(`/allocations?ip=${ip}&vrf=${vrf}`);
          await site.post(`/allocations/${body[0]!.id}/release`);
          owners.delete(ip);
        } else {
          const { team, most, ...to } = each.to;
          Object.assign(all[each.change]!, each.to);
          const change = { ...to, labels: { team }, max_addresses: most };
          const { status, text } = await site.patch(`/networks/${ids[each.change]!}`, change);
          assert.equal(status, 200, text);
        }
      }
    });
    await fc.assert(property, { numRuns: sized(4, 40) });
  });
});
