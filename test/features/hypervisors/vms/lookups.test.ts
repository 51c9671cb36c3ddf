import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isKnownAs } from '../../../../src/core/engine/queries/known-names.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { AllocationRecords } from '../../../../src/core/pool/table/allocation-records.ts';
import { RecordCursor } from '../../../../src/core/pool/table/record-cursor.ts';
import { createTestApp, NOW, type TestApp } from '../../../support/app.ts';
import { SCOPE } from '../../../support/service.ts';

const ORIGIN = { at: NOW, actor: 'test', request_id: 'r' };
const VMS = 2000;

type Filter = Parameters<TestApp['vmDirectory']['list']>[1];

function addNetwork({ pool }: TestApp, number: number, domain?: string): void {
  const network = { network: `net${number}`, cidr: `10.${number}.0.0/16`, excluded: [], strategy: 'lowest' } as const;
  pool.apply({ type: 'network_added', ...network, ...(domain && { meta: { domain } }), ...ORIGIN });
}

function addAddress({ pool }: TestApp, network: number, offset: number, fields: object): void {
  const ip = `10.${network}.${offset >> 8}.${offset & 255}`;
  pool.apply({ type: 'ip_allocated', network: `net${network}`, ip, vm_id: '', nic: '', ...fields, ...ORIGIN });
}

async function idsOf({ vmDirectory }: TestApp, filter: Filter, scope: Scope = SCOPE): Promise<string[]> {
  const ids: string[] = [];
  for await (const slice of vmDirectory.list(scope, filter)) ids.push(...slice.map(({ vm }) => vm.id));
  return ids;
}

describe('a question about one VM or one host', () => {
  it('finds no namesake in a network that the caller cannot see', async () => {
    const app = await createTestApp({ cidr: '192.168.0.0/24' });
    for (const network of [1, 2]) {
      addNetwork(app, network, 'vm.test');
      addAddress(app, network, 2, { vm_id: `id${network}`, hostname: 'web' });
    }
    const namesakesFor = async (scope: Scope) => {
      const slices = await Array.fromAsync(app.vmDirectory.addressesNamed(scope, 'web.vm.test', 'default'));
      return slices.flat().map(({ allocation }) => allocation.vm_id);
    };
    assert.deepEqual(await namesakesFor(SCOPE), ['id1', 'id2']);
    assert.deepEqual(await namesakesFor({ ...SCOPE, networks: new Set(['net2']) }), ['id2']);
  });

  it('reads only the addresses that it is about, even after a change', async (t) => {
    const app = await createTestApp({ cidr: '192.168.0.0/24' });
    for (const network of [1, 2]) {
      addNetwork(app, network, 'vm.test');
      for (let n = 0; n < VMS; n++) {
        addAddress(app, network, n + 2, { vm_id: `id${n}`, hostname: `web${n}`, host: `hv${n >> 1}` });
      }
    }
    addAddress(app, 1, VMS + 2, { vm_id: 'moving', host: 'hv2', migrating_to: 'hv1' });
    const onHost = ['id2', 'id3', 'moving'];
    const questions: [() => Promise<unknown>, unknown][] = [
      [() => idsOf(app, { host: 'hv1' }), onHost],
      [() => idsOf(app, { host: 'hv1', network: 'net2' }), ['id2', 'id3']],
      [() => idsOf(app, { host: 'hv1', after: '10.1.0.4' }), ['id3', 'moving']],
      [() => idsOf(app, { host: 'nowhere', network: 'net2' }), []],
      [() => idsOf(app, {}, { ...SCOPE, host: 'hv1' }), onHost],
      [() => idsOf(app, { host: 'hv1' }, { ...SCOPE, networks: new Set(['net2']) }), ['id2', 'id3']],
      [() => idsOf(app, { hostname: 'WEB1.' }), ['id1']],
      [() => idsOf(app, { hostname: 'web1', vrf: 'blue' }), []],
      [() => idsOf(app, { name: 'web1.vm.test' }), ['id1']],
      [async () => (await app.chains.follow(SCOPE, { vmId: 'id1' })).vm.hostname, 'web1'],
    ];

    const reads = t.mock.method(AllocationRecords.prototype, 'read').mock;
    const scans = t.mock.method(RecordCursor.prototype, 'find').mock;
    for (const [index, [ask, answer]] of questions.entries()) {
      addAddress(app, 1, VMS + 3 + index, { vm_id: `new${index}`, hostname: `new${index}`, host: 'other' });
      reads.resetCalls();
      assert.deepEqual(await ask(), answer, `question ${index}`);
      assert.ok(reads.callCount() < 50, `question ${index} has read ${reads.callCount()} addresses`);
      assert.equal(scans.callCount(), 0, `question ${index}`);
    }
  });

  it('finds a VM by every spelling of its names, even beside an address without a VM', async () => {
    const app = await createTestApp({ cidr: '192.168.0.0/24' });
    const stored = ['web', 'Web.', 'web.vm.test', 'web.eu', 'web.eu.vm.test', 'my-vm', 'My VM', 'vm.test', 'größe'];
    for (const [network, domain] of [undefined, 'vm.test', 'Lab.Test'].entries()) {
      addNetwork(app, network, domain);
      const all = stored.flatMap((name) => [
        { hostname: name },
        { meta: { aliases: [name] } },
        { meta: { ptr: name } },
      ]);
      for (const [n, names] of all.entries()) addAddress(app, network, n + 2, { vm_id: `id${network}-${n}`, ...names });
    }
    addAddress(app, 1, 100, { hostname: 'my-vm' });

    const addresses = app.pool
      .ordered()
      .flatMap((network) => [...network.allocations()].map((allocation) => ({ network, allocation })));
    const asked = [...stored, 'my_vm', 'GRÖßE'].flatMap((name) => [name, `${name}.vm.test`, `${name}.lab.test.`]);
    for (const name of asked) {
      const expected = addresses.filter((each) => each.allocation.vm_id !== '' && isKnownAs(each, name));
      assert.deepEqual(
        await idsOf(app, { name }),
        expected.map(({ allocation }) => allocation.vm_id),
        name,
      );
    }
  });
});
