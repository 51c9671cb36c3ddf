// A new field of an allocation fails these tests until it has a value in ALLOCATIONS, and a side in REPAIRED or NOT_REPAIRED.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { AllocationRecord } from '../../../../src/api/schemas/exports.ts';
import { ALLOCATION_METADATA } from '../../../../src/api/schemas/metadata.ts';
import { ATTRIBUTE_NAMES } from '../../../core/pool/allocation/attribute-names.ts';
import { disarm, loadBackup, restoreFolder } from '../../../../src/server/migration/restore.ts';
import { Place } from '../../../core/store/journal/place.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { startSite } from '../../../support/site.ts';

const HOUR = 3_600_000;

/** The schema of an export, and the stored attributes, so that a field that an export has forgotten counts too. */
const FIELDS = new Set([
  ...Object.keys(AllocationRecord.properties),
  ...ATTRIBUTE_NAMES,
  ...Object.keys(ALLOCATION_METADATA),
]);
FIELDS.delete('meta'); // It only groups the metadata.

/** What a repair takes from a saved response. Keep "Repair lost addresses" in docs/guides/reclaim.md true. */
const REPAIRED = [
  'network',
  'vrf',
  'ip',
  'end_ip',
  'prefix_length',
  'vm_id',
  'nic',
  'host',
  'hostname',
  'mac',
  'floating',
  'lifetime',
  'description',
  'tags',
  'role',
  'purpose',
  'environment',
  'labels',
  'primary',
  'aliases',
  'ptr',
];
const NOT_REPAIRED = [
  // A repair is a new allocation, whose lease begins again.
  'id',
  'allocated_at',
  'allocated_by',
  'ttl',
  'expires_at',
  // These are reported by hosts and agents, and a saved response may be out of date.
  'missing_since',
  'running_since',
  'migrating_to',
  'linked_uuid',
  'epoch',
  // Only an allocation without a VM has a key, and no host lists it.
  'idempotency_key',
];
/** These refer to tokens and hosts, which an export does not contain. */
const NOT_EXPORTED = ['allocated_by', 'epoch', 'running_since'];

const COMMON = { network: 'lab', vrf: 'red', allocated_at: NOW - HOUR };
/** There are several, because some fields exclude each other. */
const ALLOCATIONS = [
  {
    ...COMMON,
    id: 'imported-1',
    ip: 'fd00::10',
    vm_id: 'web',
    nic: 'eth1',
    hostname: 'web-1',
    mac: '52:54:00:00:00:01',
    description: 'The shop',
    tags: ['blue'],
    role: 'frontend',
    purpose: 'shop',
    environment: 'production',
    labels: { team: 'sales' },
    primary: true,
    aliases: ['www'],
    ptr: 'shop.example.org',
    lifetime: 'kept',
    host: 'hv1',
    migrating_to: 'hv2',
    missing_since: NOW - 1000,
    running_since: NOW - 2000,
    linked_uuid: '0f8fad5b-d9cb-469f-a165-70867728950e',
    epoch: 3,
    allocated_by: 'deploy',
  },
  { ...COMMON, ip: 'fd00::11', vm_id: 'proxy', nic: 'vip', floating: true, ttl: 5400, expires_at: NOW + HOUR },
  { ...COMMON, ip: 'fd00:0:0:1::', end_ip: 'fd00::1:ffff:ffff:ffff:ffff', prefix_length: 64, vm_id: 'router' },
  { ...COMMON, ip: 'fd00::20', end_ip: 'fd00::22', vm_id: 'mail' },
  { ...COMMON, ip: 'fd00::40', idempotency_key: 'order-7' },
];

const only = (row: object, isWanted: (name: string) => boolean) =>
  Object.fromEntries(Object.entries(row).filter(([name]) => isWanted(name)));

/** A service with the network, but without its allocations. */
async function startEmpty() {
  const site = await startSite();
  const network = { id: 'lab', vrf: 'red', cidr: 'fd00::/48', excluded: [], strategy: 'lowest' };
  const times = { created_at: '2026-01-01', updated_at: '2026-01-01' };
  const { status, text } = await site.post('/import', {
    format: 'ippool',
    version: 1,
    networks: [{ ...network, ...times }],
  });
  assert.equal(status, 200, text);
  return site;
}

/** Applies the allocations as events, because no single request can set all fields. */
async function startFilled() {
  const site = await startEmpty();
  const isMetadata = (name: string) => name in ALLOCATION_METADATA;
  for (const { idempotency_key: key, ...row } of ALLOCATIONS) {
    const meta = only(row, isMetadata);
    const fields = { vm_id: '', nic: '', key, ...only(row, (name) => !isMetadata(name)) };
    const event = { type: 'ip_allocated', ...fields, at: row.allocated_at, actor: 'test', request_id: 'r' };
    assert.equal(site.reducers.admit(Object.keys(meta).length > 0 ? { ...event, meta } : event), undefined);
  }
  return site;
}

/** Reads an allocation from the pool itself, because a view or an export could hide a field. */
function storedIn({ pool }, ip: string) {
  const network = pool.network('lab');
  const allocation = network.byOffset(network.offsetOf(ip));
  if (!allocation) return {};

  const { storedId: id, vm_id, nic, key: idempotency_key, allocated_at, last, attributes } = allocation;
  const place = { network: network.id, vrf: network.vrf, ip, end_ip: network.ipAt(last) };
  return { id, ...place, vm_id, nic, idempotency_key, allocated_at, ...attributes, ...attributes.meta };
}

/** Asserts that the fields in `lost` are missing or changed, and that all others have their values. */
function assertLoses(service, lost: readonly string[], rows = ALLOCATIONS): void {
  for (const row of rows) {
    const stored = storedIn(service, row.ip);
    for (const [name, value] of Object.entries(row)) {
      if (lost.includes(name)) assert.notDeepEqual(stored[name], value, `${name} of ${row.ip} is listed as lost`);
      else assert.deepEqual(stored[name], value, `${name} of ${row.ip} was dropped or changed`);
    }
  }
}

describe('the fields of an allocation', () => {
  it('every field has a value that is not empty', () => {
    const isFilled = (value) => (typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : Boolean(value));
    const filled = ALLOCATIONS.flatMap((row) => Object.keys(only(row, (name) => isFilled(row[name]))));
    assert.deepEqual(new Set(filled), FIELDS);
  });

  it('every field is listed either as repaired or as not repaired', () => {
    assert.deepEqual([...REPAIRED, ...NOT_REPAIRED].sort(), [...FIELDS].sort());
  });

  it('an export and an import keep every field, except those that refer to tokens and hosts', async () => {
    const { body } = await (await startFilled()).get('/export?network=lab');

    const other = await startSite();
    const { status, text } = await other.post('/import', body);
    assert.equal(status, 200, text);
    assertLoses(other, NOT_EXPORTED);
  });

  it('a backup and a restore keep every field', async (t) => {
    const { dir: file } = await Place.make(t);
    await writeFile(file, (await (await startFilled()).api.get('/api/v1/backup').buffer(true).expect(200)).text);

    const place = await Place.make(t);
    const backup = await loadBackup(file, reducersOf());
    disarm(backup, NOW);
    await restoreFolder(backup, place.dir, NOW, undefined);
    assertLoses(await createTestApp({ storeOf: (reducers) => place.journal({ reducers }) }), []);
  });

  for (const [what, path, bodyOf] of [
    ['a list', '/reconcile', (live) => ({ host: 'hv1', live, complete: true, dry_run: false })],
    ['an offer', '/reconcile/offer', (allocations) => ({ host: 'hv1', allocations })],
  ] as const) {
    it(`${what} brings back exactly the fields that are listed as repaired`, async () => {
      const { body: responses } = await (await startFilled()).get('/allocations?network=lab');

      const lost = await startEmpty();
      lost.pass(1000);
      const { body, text } = await lost.post(path, bodyOf(responses));
      assert.deepEqual(body.not_restored, [], text);

      const ofVms = ALLOCATIONS.filter(({ vm_id }) => vm_id !== undefined);
      assertLoses(lost, NOT_REPAIRED, ofVms);
      assert.ok(storedIn(lost, 'fd00::11').expires_at > NOW, 'a lease has come back without an end');
    });
  }
});
