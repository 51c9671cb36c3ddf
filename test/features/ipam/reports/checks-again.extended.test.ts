import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CheckFinding, MAX_SUBJECTS } from '../../../../src/features/checks/finding.ts';
import { ENTRY_WORDS } from '../../../../src/base/collections/repeated-hashes.ts';
import { dnsNameOf, NameHashes } from '../../../../src/features/checks/name-hashes.ts';
import { type SurveyPart, Surveys } from '../../../../src/features/checks/survey.ts';
import type { Allocation } from '../../../../src/core/pool/allocation/allocation.ts';
import { RecordCursor } from '../../../../src/core/pool/table/record-cursor.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { ELSEWHERE, SCOPE } from '../../../support/service.ts';
import { anyChange, type Change, ChangingSite } from '../../../server/changing-site.ts';
import { sized } from '../../../support/size.ts';

const isUnowned = ({ vm_id, attributes }: Allocation) => vm_id === '' && attributes.hostname === undefined;
const isEndless = ({ attributes }: Allocation) => attributes.expires_at === undefined;

/** The findings that come from what is remembered: the id, the first number of the problem, and the addresses. */
function summaryOf(findings: readonly CheckFinding[]): string[] {
  const lines = findings.flatMap(({ id, rule, problem, objects }) => {
    const addresses = objects.map(({ at }) => at);
    if (rule === 'duplicate_name') return `${id} ${addresses.length < MAX_SUBJECTS ? addresses.sort().join() : 'many'}`;
    return rule === 'no_owner' || rule === 'no_lease'
      ? `${id} ${/has (\d+)/.exec(problem)?.[1]} ${addresses.join()}`
      : [];
  });
  return lines.sort();
}

/** The same in the obvious way. */
function scan(networks: readonly Network[]): string[] {
  const lines: string[] = [];
  const names = new Map<string, { vm_id: string; ip: string }[]>();
  for (const network of networks) {
    const all = [...network.allocations()];
    const note = (rule: string, some: readonly Allocation[]) => {
      const addresses = some.slice(0, MAX_SUBJECTS).map(({ offset }) => network.ipAt(offset));
      if (some.length > 0) lines.push(`${rule}:${network.id} ${some.length} ${addresses.join()}`);
    };
    note('no_owner', all.filter(isUnowned));
    if (2 * all.filter(isEndless).length < all.length) note('no_lease', all.filter(isEndless));
    for (const each of all) {
      const name = dnsNameOf(network, each);
      const key = `${network.vrf}:${name}`;
      const ip = network.ipAt(each.offset);
      if (name !== undefined) names.set(key, [...(names.get(key) ?? []), { vm_id: each.vm_id, ip }]);
    }
  }
  for (const [key, all] of names) {
    if (new Set(all.map(({ vm_id }) => vm_id)).size < 2) continue;
    const addresses = all.map(({ ip }) => ip).sort();
    lines.push(`duplicate_name:${key} ${all.length < MAX_SUBJECTS ? addresses.join() : 'many'}`);
  }
  return lines.sort();
}

const changes = fc.array(anyChange, { maxLength: 6 });

describe('a check after another one', () => {
  it('a repeated health check finds the same problems as a full scan, after any change and for any caller', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(changes, fc.nat(7)), { minLength: 6, maxLength: 6 }), async (rounds) => {
        const { checks, pool } = await createTestApp({ cidr: '192.168.0.0/24' });
        const site = new ChangingSite(pool);
        for (const [some, hidden] of rounds) {
          for (const change of some) site.apply(change);
          const seen = site.networks.filter((_, index) => index !== hidden);
          const scope =
            hidden < site.networks.length ? { ...SCOPE, networks: new Set(seen.map(({ id }) => id)) } : SCOPE;
          assert.deepEqual(summaryOf((await checks.run(scope, {})).findings), scan(seen));
        }
      }),
      { numRuns: sized(2, 20) },
    );
  });

  const usual: Change = { kind: 'allocate', network: 0, place: 0, size: 1, contents: { vm_id: 'a' } };
  const RARE: Record<string, Partial<Change>[]> = {
    "a change of a network's DNS domain makes two DNS names collide": [
      { network: 1, contents: { vm_id: 'a', hostname: 'host-0-0.example.org' } },
      { kind: 'domain' },
    ],
    'a range is allocated across two separately cached parts of a network': [
      { kind: 'fill', size: 200 },
      { kind: 'release', place: 128, size: 20 },
      { place: 120, size: 20, contents: { vm_id: '' } },
      { place: 150, contents: { vm_id: '' } },
    ],
    'a network is enlarged and a lower address is allocated': [{ kind: 'grow' }, { contents: { vm_id: '' } }],
  };
  for (const [name, steps] of Object.entries(RARE)) {
    it(`the cached results of "ippool check" match a full scan after ${name}`, async () => {
      const { checks, pool } = await createTestApp({ cidr: '192.168.0.0/24' });
      const site = new ChangingSite(pool);
      for (const step of steps) {
        await checks.run(SCOPE, {});
        site.apply({ ...usual, ...step });
        assert.deepEqual(summaryOf((await checks.run(SCOPE, {})).findings), scan(site.networks));
      }
    });
  }

  it('a repeated health check reads only the allocations that changed, and misses no change made while it runs', async (t) => {
    const { checks, pool } = await createTestApp({ cidr: '10.0.0.0/16' });
    const place = (n: number) => ({ ...ELSEWHERE, ip: `10.0.${(n >> 8) + 1}.${n & 255}`, vm_id: `vm-${n}` });
    const rename = (n: number, hostname: string) => pool.apply({ type: 'ip_updated', ...place(n), hostname, at: NOW });
    const found = async () => summaryOf((await checks.run(SCOPE, {})).findings);
    for (let n = 0; n < 40_000; n++) pool.apply({ type: 'ip_allocated', ...place(n), hostname: `host-${n}` });

    let turns = 0;
    let next = setImmediate(function change() {
      rename(++turns, `host-${39_000 + turns}`);
      rename(30_000 + turns, `host-${20_000 + turns}`);
      next = setImmediate(change);
    });
    await Promise.all([found(), found()]);
    clearImmediate(next);
    assert.deepEqual(await found(), scan([...pool.networks]));

    rename(1, 'host-1');
    rename(10_000, 'host-15000');
    const expected = scan([...pool.networks]);
    const glances = t.mock.getter(RecordCursor.prototype, 'hasVm');
    assert.deepEqual(await found(), expected);
    assert.ok(glances.mock.callCount() < 2000, `${glances.mock.callCount()} of 40,000 allocations were looked at`);
  });
});

describe('surveys.partsOf', () => {
  it("the health check's cached allocation counts stay correct when checks overlap or stop early, or allocations change meanwhile", async () => {
    const round = fc.tuple(changes, fc.constantFrom('stop', 'finish'));
    await fc.assert(
      fc.property(fc.array(round, { minLength: 8, maxLength: 8 }), async (rounds) => {
        const { pool } = await createTestApp({ cidr: '192.168.0.0/24' });
        const site = new ChangingSite(pool);
        const surveys = new Surveys(new NameHashes(1));
        const finish = (steps: ReturnType<Surveys['partsOf']>): SurveyPart[] => {
          for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
        };
        for (const [some, end] of rounds) {
          const paused = site.networks.map((network) => surveys.partsOf(network));
          for (const change of some) {
            site.apply(change);
            for (const steps of paused) steps.next();
          }
          if (end === 'stop') continue;
          for (const network of site.networks) {
            const parts = finish(surveys.partsOf(network));
            const all = [...network.allocations()];
            const expected = parts.map(({ last }, index) => {
              const first = (parts[index - 1]?.last ?? network.assignable.space.first - 1n) + 1n;
              const own = all.filter(({ offset }) => offset >= first && offset <= last);
              const names = own.filter((each) => dnsNameOf(network, each) !== undefined);
              return [first, own.length, own.filter(isUnowned).length, own.filter(isEndless).length, names.length];
            });
            const actual = parts.map((part) => [
              part.first,
              part.count,
              part.withoutOwner,
              part.withoutLease,
              part.hashes.length / ENTRY_WORDS,
            ]);
            assert.deepEqual([actual, parts.at(-1)?.last], [expected, network.assignable.space.last]);
            assert.ok(parts.length <= all.length / 32 + 1, `${parts.length} parts for ${all.length} allocations`);
          }
          for (const steps of paused) finish(steps);
        }
      }),
      { numRuns: sized(2, 20) },
    );
  });
});
