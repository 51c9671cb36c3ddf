import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { Client } from 'pg';
import { PostgresSession, SessionLane } from '../../../../src/features/cluster/postgres/connection.ts';
import type { PostgresEngine } from '../../../../src/features/cluster/postgres/engine.ts';
import { PAUSE_MS } from '../../../../src/features/cluster/postgres/subscription.ts';
import { encodeLogRecord } from '../../../../src/features/cluster/log/record.ts';
import { restoredError } from '../../../../src/core/store/unavailable.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { Site } from './site.ts';

const RECORD = 'log/record/1/';

function append(engine: PostgresEngine, name: string): Promise<string> {
  const fence = [`log/fence/${name[0]}`, 'w'] as const;
  return engine.append({ name: RECORD + name, value: encodeLogRecord([]), units: [], fence, next: 'log/segment/2' });
}

describe('a node of PostgreSQL that writes while others do', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** The nodes a and b. Only a watches, and no timer runs by itself. */
  async function nodes(t: TestContext) {
    t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
    const schema = site.schema();
    const a = site.engine(schema);
    const b = site.engine(schema);
    t.after(() => [a, b].forEach((engine) => engine.close()));
    await a.open();
    await b.change({ put: [['log/fence/b', 'w']] });
    const { position } = await a.change({ put: [['log/fence/a', 'w']] });
    const delivered: string[] = [];
    a.watch(position, {
      put: ({ name }) => delivered.push(name.slice(RECORD.length)),
      ended: ({ failure }) => delivered.push(failure),
    });
    /** What was delivered since the last call, after the queries of the watch and the notifications that were sent before. */
    const news = async () => {
      await a.ask('SELECT');
      await a.ask('SELECT');
      return delivered.splice(0);
    };
    await news();
    const query = t.mock.method(PostgresSession.prototype, 'query');
    /** The messages that the nodes send to the database during some work. */
    const sentBy = async (work: () => Promise<unknown>) => {
      query.mock.resetCalls();
      await work();
      await a.ask('SELECT');
      return query.mock.calls.map(({ arguments: [text] }) => text).filter((text) => text !== 'SELECT');
    };
    return { schema, a, b, news, sentBy };
  }

  /** The same, after another record has arrived just before one of a. */
  async function overtaken(t: TestContext) {
    const all = await nodes(t);
    const client = new Client(site.postgres.url);
    await client.connect();
    await client.query(
      `BEGIN; SELECT "${all.schema}".change_documents(NULL, NULL, '{}', '{}', '{${RECORD}c0}', '{""}', '{}', '{}')`,
    );
    await Promise.all([append(all.a, 'a0'), client.query('COMMIT')]);
    await client.end();
    assert.deepEqual(await all.news(), ['c0', 'a0']);
    return all;
  }

  it("a node that writes to PostgreSQL receives the other nodes' new records in the same round trip", async (t) => {
    const { a, b, news, sentBy } = await overtaken(t);
    for (const round of [1, 2]) {
      await append(b, `b${round}`);
      await append(b, `b${round}x`);
      assert.deepEqual(await news(), []);
      assert.equal((await sentBy(() => append(a, `a${round}`))).length, 1);
      assert.deepEqual(await news(), [`b${round}`, `b${round}x`, `a${round}`]);
      t.mock.timers.tick(PAUSE_MS - 1);
    }
  });

  it('a node that paused PostgreSQL notifications while it was writing fetches the missed log records once it is idle, and listens again', async (t) => {
    const { b, news } = await overtaken(t);
    await append(b, 'b1');
    t.mock.timers.tick(PAUSE_MS);
    assert.deepEqual(await news(), ['b1']);
    await append(b, 'b2');
    assert.deepEqual(await news(), ['b2']);
  });

  it('a node that has paused PostgreSQL notifications does not resume them while one of its writes is still in progress', async (t) => {
    const { a, sentBy } = await overtaken(t);
    const sent = await sentBy(() => {
      const appended = append(a, 'a1');
      t.mock.timers.tick(PAUSE_MS);
      return appended;
    });
    assert.equal(sent.length, 1);
  });

  it("a node that asks PostgreSQL for the latest log position immediately receives the other nodes' new records", async (t) => {
    const { a, b, news } = await overtaken(t);
    await append(b, 'b1');
    await a.last();
    assert.deepEqual(await news(), ['b1']);
  });

  it('a node that writes to PostgreSQL receives all new records of other nodes, even more than one page of them', async (t) => {
    const { a, b, news } = await overtaken(t);
    const names = Array.from({ length: 40 }, (_, n) => `b${n}`);
    for (const name of names) await append(b, name);
    await append(a, 'a1');
    assert.deepEqual(await news(), [...names, 'a1']);
    await b.announce('node/b', '');
    await append(b, 'b');
    await append(a, 'a2');
    assert.deepEqual(await news(), ['b', 'a2']);
  });

  it('a node is told that the log was compacted if PostgreSQL has purged a record that the node has not read yet', async (t) => {
    const { schema, a, b, news } = await overtaken(t);
    await append(b, 'b1');
    await append(b, 'b2');
    await b.change({ remove: [`${RECORD}b1`] });
    await site.postgres.sql(`SELECT "${schema}".purge('0 s', '1 day')`);
    await append(a, 'a1');
    assert.deepEqual(await news(), ['compacted']);
  });

  it('after PostgreSQL refuses one log record, the node can still write the next record', async (t) => {
    const { schema, a, news } = await overtaken(t);
    await site.postgres.sql(`ALTER TABLE "${schema}".document ADD CHECK (name NOT LIKE '%/a1')`);
    await assert.rejects(append(a, 'a1'), { failure: 'refused' });
    assert.equal(await append(a, 'a2'), 'appended');
    assert.deepEqual(await news(), ['a2']);
  });

  it('a node receives its own log record from PostgreSQL exactly once, even if its first attempt to read the record back fails', async (t) => {
    const { a, b, news } = await overtaken(t);
    await append(b, 'b1');
    const { query } = SessionLane.prototype;
    const broken = t.mock.method(SessionLane.prototype, 'query', function (this: SessionLane, text: string) {
      return query.call(this, text.replace(/LIMIT \d+$/, 'LIMIT 1 / 0'));
    });
    await assert.rejects(append(a, 'a1'), { failure: 'refused', message: /division by zero/ });
    broken.mock.restore();
    await a.last(); // as the writer does before it rejects a change
    assert.deepEqual(await news(), ['b1', 'a1']);
    await append(a, 'a2');
    assert.deepEqual(await news(), ['a2']);
  });

  it('a node refuses to write if PostgreSQL has lost a log record that the node has already read, as after a failover', async (t) => {
    const { schema, a, b, news } = await overtaken(t);
    await append(b, 'b1');
    t.mock.timers.tick(PAUSE_MS);
    assert.deepEqual(await news(), ['b1']);
    // As after a failover to a standby without b1, where another change has taken its position.
    const newest = `(SELECT max(revision) FROM "${schema}".change)`;
    await site.postgres.sql(`UPDATE "${schema}".change SET mark = gen_random_uuid() WHERE revision = ${newest}`);
    await assert.rejects(append(a, 'a1'), { message: restoredError().message });
  });

  it('a node sends PostgreSQL one statement for each write as long as no other node writes in between', async (t) => {
    const { a, b, news, sentBy } = await nodes(t);
    await append(b, 'b1');
    assert.deepEqual(await news(), ['b1']);
    const sent = await sentBy(async () => [await append(a, 'a1'), await append(a, 'a2')]);
    assert.deepEqual(
      sent.map((text) => text.includes(';')),
      [false, false],
    );
  });
});
