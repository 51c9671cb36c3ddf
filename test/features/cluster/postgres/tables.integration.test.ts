import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import type { NetworkAdded, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { decideRestoreDeleted } from '../../../../src/core/pool/decide/restore-deleted.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { InstallationEvent } from '../../../../src/core/installation/events.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { assertOptionalFields, OPTIONAL_FIELDS } from '../../../core/store/optional-fields.ts';
import { Site } from './site.ts';

const ORIGIN = { at: 1000, actor: 'test', request_id: 'r' };
const NETWORK: PoolEvent = {
  type: 'network_added',
  network: 'n',
  name: 'lab',
  cidr: '10.0.0.0/24',
  excluded: [],
  strategy: 'lowest',
  ...ORIGIN,
};
const allocated = (ip: string, vm_id: string, end_ip?: string): PoolEvent => {
  return {
    type: 'ip_allocated',
    network: 'n',
    ip,
    vm_id,
    nic: '',
    ...(end_ip ? { end_ip } : {}),
    ...ORIGIN,
  };
};

// About 2 s.
describe('the tables in PostgreSQL', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** A network with an address, a range, and a node. */
  async function started(t: TestContext) {
    const schema = site.schema();
    const pool = new AddressSpace();
    const reducers = reducersOf(pool);
    const ends: PoolError[] = [];
    const store = site.store(t, {
      schema,
      reducers,
      fatal: (error) => ends.push(error),
    });
    await store.open(({ events }) => {
      for (const event of events) reducers.apply(event);
    });
    await store.commit([NETWORK]);
    await store.commit([allocated('10.0.0.1', 'vm1')]);
    await store.commit([allocated('10.0.0.8', 'vm2', '10.0.0.15')]);
    const sql = (text: string) => site.postgres.sql(`SET search_path = "${schema}"; ${text}`);
    return { store, ends, sql, pool };
  }

  const INSERT = `INSERT INTO allocation (vrf, network, nic, id, has_own_id, allocated_at, updated_at, ip, end_ip, vm_id)
    VALUES ('default', 'n', '', 'x', false, now(), now(), `;

  it("the PostgreSQL tables show every allocation with its network, and each network's usage", async (t) => {
    const { sql } = await started(t);
    assert.deepEqual(await sql('SELECT ip, end_ip, vm_id, network_name FROM v_address ORDER BY ip'), [
      {
        ip: '10.0.0.1',
        end_ip: '10.0.0.1',
        vm_id: 'vm1',
        network_name: 'lab',
      },
      {
        ip: '10.0.0.8',
        end_ip: '10.0.0.15',
        vm_id: 'vm2',
        network_name: 'lab',
      },
    ]);
    const [usage] = await sql('SELECT size::int, allocations::int, addresses::int FROM v_network_usage');
    assert.deepEqual(usage, { size: 256, allocations: 2, addresses: 9 });
  });

  it("in a network with a subnet for each VM, the PostgreSQL tables show a VM's subnet, and count every address in that subnet as allocated", async (t) => {
    const { store, sql } = await started(t);
    const micro = { ...NETWORK, network: 'm', name: 'micro', cidr: '10.2.0.0/28', subnet_length: 29 };
    await store.commit([micro]);
    await store.commit([{ ...micro, type: 'network_updated', subnet_length: 30 } as PoolEvent]);
    await store.commit([{ ...allocated('10.2.0.6', 'vm3'), network: 'm' } as PoolEvent]);
    assert.deepEqual(await sql('SELECT ip, subnet FROM v_address WHERE ip = end_ip ORDER BY ip'), [
      { ip: '10.0.0.1', subnet: null },
      { ip: '10.2.0.6', subnet: '10.2.0.4/30' },
    ]);
    const usage =
      "SELECT size::int, allocations::int, addresses::int, subnet_length FROM v_network_usage WHERE network = 'm'";
    assert.deepEqual(await sql(usage), [{ size: 16, allocations: 1, addresses: 4, subnet_length: 30 }]);
    const withGateway = "SET ippool.writes = 'on'; UPDATE network SET gateway = '10.2.0.1' WHERE id = 'm'";
    await assert.rejects(sql(withGateway), { code: '23514' });
  });

  it('SQL queries on the PostgreSQL tables return cloud accounts, and the metadata of networks and allocations', async (t) => {
    const { store, sql } = await started(t);
    const meta = { account: 'aws:1', labels: { team: 'web' }, vlan: 7 };
    await store.commit([{ ...NETWORK, type: 'network_updated', meta, actor: 'anna' } as PoolEvent]);
    await store.commit([{ ...allocated('10.0.0.2', 'vm3'), meta: { role: 'vip' } } as PoolEvent]);
    const account: InstallationEvent = {
      type: 'account_set',
      account: 'aws:1',
      name: 'shop',
      regions: ['eu', 'us'],
      ...ORIGIN,
    };
    await store.commit([account]);
    const secret = { type: 'webhook_added', webhook: 'w', url: 'https://a.example/', secret: 'whsec_x' } as const;
    await store.commit([{ ...secret, ...ORIGIN }]);
    const found = `SELECT vm_id, metadata, network_metadata->'labels'->>'team' AS team, a.name, a.regions, created_by
      FROM v_address JOIN account AS a ON a.key = network_metadata->>'account' JOIN network AS n ON n.id = network
      WHERE ip = '10.0.0.2'`;
    const row = {
      vm_id: 'vm3',
      metadata: { role: 'vip' },
      team: 'web',
      name: 'shop',
      regions: ['eu', 'us'],
      created_by: 'test',
    };
    assert.deepEqual(await sql(found), [row]);
    assert.deepEqual(await sql('SELECT metadata, created_by FROM v_network_usage'), [
      { metadata: meta, created_by: 'test' },
    ]);
    const changed: InstallationEvent = { ...account, regions: ['eu'], created_at: 1, at: 2000 };
    await store.commit([changed]);
    assert.deepEqual(await sql('SELECT name, regions, created_at < updated_at AS changed FROM account'), [
      { name: 'shop', regions: ['eu'], changed: true },
    ]);
    const removed: InstallationEvent = { type: 'account_removed', account: 'aws:1', ...ORIGIN };
    await store.commit([removed]);
    assert.deepEqual(await sql('SELECT FROM account'), []);
  });

  it('the PostgreSQL store keeps optional fields that have no table column, and loads them again when it is reopened', async (t) => {
    const schema = site.schema();
    const open = async () => {
      const reducers = reducersOf();
      const store = site.store(t, { schema, reducers });
      await store.open(({ events }) => events.forEach((event) => reducers.apply(event)));
      return { store, reducers };
    };
    const { store } = await open();
    for (const event of OPTIONAL_FIELDS) await store.commit([event]);
    await store.close();
    const counts = ['network', 'reservation', 'account'].map(
      (name) => `(SELECT count(*)::int FROM "${schema}".${name})`,
    );
    assert.deepEqual(await site.postgres.sql(`SELECT ARRAY[${counts.join()}] AS rows`), [{ rows: [2, 1, 1] }]);
    assertOptionalFields((await open()).reducers);
  });

  it('the PostgreSQL tables show each container prefix with its status and metadata, and can be joined to the networks inside it', async (t) => {
    const { store, sql } = await started(t);
    const site = { network: 'c', name: 'site', cidr: '10.0.0.0/8', meta: { role: 'site' }, ...ORIGIN };
    await store.commit([{ ...site, type: 'container_added' }]);
    await store.commit([{ ...site, type: 'container_added', network: 'c2', cidr: '10.0.0.0/24' }]);
    const blocked: PoolEvent = { ...site, type: 'container_updated', drain: true, status: 'blocked', at: 2000 };
    await store.commit([{ ...blocked, actor: 'anna' }]);
    const around = `SELECT c.id, c.status, c.meta, c.created_by, c.created_at < c.updated_at AS changed
      FROM container AS c JOIN network AS n ON c.vrf = n.vrf AND c.cidr >>= n.cidr ORDER BY masklen(c.cidr)`;
    const row = { id: 'c', status: 'blocked', meta: { role: 'site' }, created_by: 'test', changed: true };
    assert.deepEqual(await sql(around), [row, { ...row, id: 'c2', status: 'active', changed: false }]);
    await store.commit([{ ...site, type: 'container_removed' }]);
    assert.deepEqual(await sql('SELECT id, name, cidr FROM container'), [
      { id: 'c2', name: 'site', cidr: '10.0.0.0/24' },
    ]);
    await assert.rejects(sql('DELETE FROM container'), /ippool maintains the table container/);
  });

  it("the PostgreSQL tables show a network's status, and omit a deleted network until it is restored", async (t) => {
    const { store, sql, pool } = await started(t);
    const two = { ...NETWORK, network: 'n2', cidr: '10.1.0.0/24', name: 'two' } as NetworkAdded;
    const statuses = () => sql('SELECT id, status FROM network ORDER BY id');
    const planned: PoolEvent = { ...two, drain: true, status: 'planned' };
    await store.commit([planned]);
    assert.deepEqual(await statuses(), [
      { id: 'n', status: 'active' },
      { id: 'n2', status: 'planned' },
    ]);
    const kept = { until: 5000, events: [two] };
    const removed: PoolEvent = { type: 'network_removed', network: 'n2', cidr: two.cidr, kept, ...ORIGIN };
    await store.commit([removed]);
    assert.deepEqual(await statuses(), [{ id: 'n', status: 'active' }]);
    const [deletion = assert.fail()] = pool.deleted.at(2000);
    await store.commit(decideRestoreDeleted(pool, deletion, ORIGIN));
    assert.deepEqual(await statuses(), [
      { id: 'n', status: 'active' },
      { id: 'n2', status: 'active' },
    ]);
  });

  it('PostgreSQL stores the history in one table for each month, and drops the old tables', async (t) => {
    const { store, sql } = await started(t);
    await store.commit([{ ...allocated('10.0.0.1', 'vm1'), type: 'ip_released', reason: 'released' } as PoolEvent]);
    const who = `SELECT type, host(ip) AS ip, vm_id, actor FROM history WHERE '10.0.0.1' BETWEEN ip AND end_ip ORDER BY recorded`;
    const expected = ['ip_allocated', 'ip_released'].map((type) => {
      return { type, ip: '10.0.0.1', vm_id: 'vm1', actor: 'test' };
    });
    assert.deepEqual(await sql(who), expected);
    const months = async () =>
      (
        await sql(`SELECT relname FROM pg_class WHERE relname LIKE 'history_2%' AND relkind = 'r'
        AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'history'::regclass) ORDER BY 1`)
      ).map(({ relname }) => relname);
    const now = await months();
    assert.equal(now.length, 1);
    await sql(`SELECT add_month('2020-02-29')`);
    assert.deepEqual(await months(), ['history_2020_02', ...now]);
    await sql(`SELECT purge('5 min', '1 day')`);
    assert.equal((await months())[0], now[0]);
    assert.deepEqual(await sql(who), expected);
  });

  it('if PostgreSQL refuses one of several concurrent commits because its VM ID is too long to index, the others still succeed', async (t) => {
    const { store, sql } = await started(t);
    const owners = ['vm3', randomBytes(4000).toString('hex'), 'vm4']; // an index takes up to 2,704 bytes
    const commits = owners.map((vm_id, n) => store.commit([allocated(`10.0.0.${20 + n}`, vm_id)]));
    const outcomes = (await Promise.allSettled(commits)).map(({ status }) => status);
    assert.deepEqual(outcomes, ['fulfilled', 'rejected', 'fulfilled']);
    const [found] = await sql(`SELECT count(*)::int FROM allocation WHERE ip >= '10.0.0.20'`);
    assert.equal(found?.count, 2);
  });

  it('the PostgreSQL tables refuse a manual change, even from a superuser', async (t) => {
    const { sql } = await started(t);
    const changes = [`${INSERT} '10.0.0.77', '10.0.0.77', 'vm3')`, 'DELETE FROM network', 'TRUNCATE reservation'];
    for (const text of [...changes, `UPDATE allocation SET vm_id = 'vm3'`]) {
      await assert.rejects(sql(text), { code: '42501' }, text);
    }
  });

  it('PostgreSQL constraints forbid a duplicate address or owner, even with the triggers off', async (t) => {
    const { sql } = await started(t);
    const insert = (ip: string, end: string, vm: string) =>
      sql(`SET session_replication_role = replica; ${INSERT} '${ip}', '${end}', '${vm}')`);
    const unique = '23505';
    const exclusion = '23P01';
    const check = '23514';
    for (const [ip, end, vm, code] of [
      ['10.0.0.1', '10.0.0.1', 'vm3', unique],
      ['10.0.0.2', '10.0.0.2', 'vm1', unique],
      ['10.0.0.15', '10.0.0.16', 'vm3', exclusion],
      ['10.0.0.1/24', '10.0.0.1/24', 'vm3', check],
      ['10.0.0.3', '10.0.0.2', 'vm3', check],
    ] as const) {
      await assert.rejects(insert(ip, end, vm), { code }, ip);
    }
    await insert('10.0.0.77', '10.0.0.77', 'vm3');
  });

  it('a node stops with data_corrupt if a commit reveals that an allocation was deleted from the PostgreSQL tables by hand', async (t) => {
    const { store, ends, sql } = await started(t);
    await sql(`SET ippool.writes = 'on'; DELETE FROM allocation WHERE vm_id = 'vm1'`);
    await assert.rejects(store.commit([allocated('10.0.0.1', 'vm3')]));
    assert.deepEqual(
      ends.map(({ code }) => code),
      ['data_corrupt'],
    );
  });
});
