import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type {
  ImportedAllocation,
  ImportRow,
  ImportSummary,
  RestoreRow,
} from '../../../../src/features/ipam/transfer/imports.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, isPending, requestOf, SCOPE, startService } from '../../../support/service.ts';

const MANY = 2000;
const ipAt = (offset: number) => `10.0.${offset >> 8}.${offset & 255}`;
const macOf = (number: number) => `52:54:00:00:00:${10 + number}`;
const listed = (rows: readonly ImportedAllocation[]) =>
  rows.map((row, index): ImportRow => ({ list: 'allocations', index, row }));
const many = <T>(item: (index: number) => T) => Array.from({ length: MANY }, (_, index) => item(index));
const reasonsOf = ({ refused }: ImportSummary) => refused.map(({ error }) => error.message);

type Service = Awaited<ReturnType<typeof startService>>;

/** Allocates for a new VM in each turn of the event loop until a dry run ends. None may wait, or get another address than usual. */
async function allocateDuring({ allocate, commit, network }: Service, dryRun: Promise<unknown>): Promise<number> {
  let hooks = 0;
  while (await isPending(dryRun)) {
    assert.equal(network.free.count, network.available);
    const allocated = allocate(`hook-${hooks}`);
    commit().succeed();
    assert.equal(ipOf(await allocated), ipAt(2 + hooks++));
  }
  return hooks;
}

describe('the dry run of an import', () => {
  for (const [kind, ipOfRow] of [
    ['with addresses', (index: number) => ipAt(1000 + index)],
    ['without addresses', () => undefined],
  ] as const) {
    it(`a dry run of importing rows ${kind} neither delays a concurrent allocation nor withholds an address from it`, async () => {
      const service = await startService('10.0.0.0/16', { strategy: 'lowest' });
      const rows = listed(many((index) => requestOf(`vm-${index}`, { ip: ipOfRow(index) })));
      const dryRun = service.imports.import(SCOPE, rows, true);
      assert.ok((await allocateDuring(service, dryRun)) > 0);
      assert.equal((await dryRun).allocations, MANY);
    });
  }

  it('a dry run of restoring an export detects an address that appears twice, and does not delay concurrent allocations', async () => {
    const service = await startService('10.0.0.0/16', { strategy: 'lowest' });
    await service.durable(service.ask('in-use', { ip: '10.0.200.1' }));
    const times = { created_at: NOW, updated_at: NOW };
    const network = { id: 'default', vrf: 'default', cidr: '10.0.0.0/16', ...times };
    const allocation = (index: number, ip: string) => {
      const row = { network: 'default', vm_id: `vm-${index}`, nic: '', ip, allocated_at: NOW };
      return { list: 'allocations', index, row };
    };
    const rows = [
      { list: 'networks', index: 0, row: network },
      ...many((index) => allocation(index, ipAt(1000 + index))),
      allocation(MANY, ipAt(1000)),
    ] as RestoreRow[];
    const dryRun = service.imports.restore(SCOPE, rows, true);
    assert.ok((await allocateDuring(service, dryRun)) > 0);
    assert.deepEqual(reasonsOf(await dryRun), ['ip 10.0.3.232 is in an earlier row']);
  });

  it("when an import's dry run picks a free address for a row, it avoids the addresses that later rows request", async () => {
    const { imports, durable, visible } = await startService();
    const rows = listed([requestOf('new'), requestOf('old', { ip: '10.0.0.2' })]);
    assert.deepEqual(reasonsOf(await imports.import(SCOPE, rows, true)), []);
    await durable(imports.import(SCOPE, rows, false));
    assert.deepEqual(visible(), ['old', 'new']);
  });

  it("an import's dry run reports rows with the same address or MAC without waiting for an unrelated allocation to be stored", async () => {
    const { imports, allocate, commit } = await startService('10.0.0.0/24', { unique_mac: true });
    const allocated = allocate('hook');
    const rows = listed([
      requestOf('a', { ip: '10.0.0.10', count: 3, attributes: { mac: macOf(1) } }),
      requestOf('b', { ip: '10.0.0.11' }),
      requestOf('c', { attributes: { mac: macOf(1) } }),
    ]);
    assert.deepEqual(reasonsOf(await imports.import(SCOPE, rows, true)), [
      'ip 10.0.0.11 is taken by an earlier row',
      `mac ${macOf(1)} is already used by another VM in this import`,
    ]);
    commit().succeed();
    await allocated;
  });

  it("if a row's address is just being allocated to the same VM, an import's dry run waits, and then counts the row as unchanged", async () => {
    const { imports, allocate, commit } = await startService();
    const allocated = allocate('a');
    const dryRun = imports.import(SCOPE, listed([requestOf('a', { ip: '10.0.0.2' })]), true);
    await settled();
    commit().succeed();
    await allocated;
    const { unchanged, refused } = await dryRun;
    assert.deepEqual({ unchanged, refused }, { unchanged: 1, refused: [] });
  });

  it("an import's dry run refuses and counts the same rows as the real import", async () => {
    const random = new Random(SEED);
    const sometimes = <T>(odds: number, value: T) => (random.below(odds) === 0 ? value : undefined);
    const request = () =>
      requestOf(`vm-${random.below(40)}`, {
        ip: sometimes(3, ipAt(2 + random.below(28))),
        count: sometimes(5, 2 + random.below(3)),
        attributes: { mac: sometimes(3, macOf(random.below(12))) },
      });
    const outcomeOf = ({ refused, allocations, changed, unchanged }: ImportSummary) => {
      return { refused: refused.map(({ index }) => index), allocations, changed, unchanged };
    };
    for (let round = 0; round < 60; round++) {
      const strategy = random.pick(['lowest', 'round-robin'] as const);
      const settings = { strategy, sticky_seconds: random.pick([0, 600]), unique_mac: random.pick([true, false]) };
      const { imports, allocations } = await createTestApp({ cidr: '10.0.0.0/27', ...settings });
      for (const each of Array.from({ length: random.below(10) }, request)) {
        const isMade = await allocations.allocate(SCOPE, each).then(Boolean, () => false);
        if (isMade && random.below(2) === 0) {
          await allocations.release(SCOPE, { network: 'default', owner: each.owner });
        }
      }
      const rows = listed(Array.from({ length: 1 + random.below(30) }, request));
      const predicted = outcomeOf(await imports.import(SCOPE, rows, true));
      assert.deepEqual(predicted, outcomeOf(await imports.import(SCOPE, rows, false)), `round ${round}`);
    }
  });
});
