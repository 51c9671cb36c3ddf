import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it, type TestContext } from 'node:test';
import { allReducers } from '../../../src/server/wiring/reducers.ts';
import { stateSummaryOf } from '../../../src/server/migration/checksum.ts';
import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { EtcdConversion } from '../../../src/server/migration/convert-etcd.ts';
import { LegacyEtcd } from '../../../src/server/migration/legacy-etcd.ts';
import type { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import type { DomainEvent } from '../../../src/core/store/reducers.ts';
import { assertSameAnswers } from '../../compatibility/data/answers.ts';
import { clockAt, etcdKeysOf, KEEP_HISTORY, LEGACY, putKeys, recordedOf } from '../../compatibility/data/fixtures.ts';
import { Site } from '../../features/cluster/etcd/site.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { MAIN } from '../../support/server.ts';

const KEYS = etcdKeysOf(LEGACY);
/** The fixture lists its keys in the order of their revisions, which is that of the commits. */
const EVENTS = KEYS.filter(([key]) => key.startsWith('ev/')).flatMap(([, value]) => JSON.parse(value) as DomainEvent[]);
const ALLOCATIONS = KEYS.filter(([key]) => key.startsWith('ip/')).length;

describe('converting the legacy layout of etcd', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** One transaction suffices: revisions only order the keys below mem/, and the fixture has one of them. */
  async function legacyPrefix(keys = KEYS): Promise<string> {
    const prefix = site.prefix();
    await site.gateway.change(keys.map(([key, value]) => ({ put: [prefix + key, value] })));
    return prefix;
  }

  /** @param step milliseconds that pass with each look at the clock */
  function convert(client: EtcdClient, prefix: string, step = 0): Promise<void> {
    let time = 0;
    const clock = () => (time += step);
    const word = () => crypto.randomUUID();
    return new EtcdConversion({ client, prefix, reducers: allReducers(), log: () => undefined, clock, word }).run();
  }

  /** A client that calls a function before each of its writes. */
  function intercepted(t: TestContext, beforeWrite: (nth: number) => Promise<void> | void): EtcdClient {
    const client = site.client(t);
    const txn = client.txn.bind(client);
    let count = 0;
    client.txn = async (request) => {
      await beforeWrite(count++);
      return txn(request);
    };
    return client;
  }

  async function contentOf(prefix: string) {
    const engine = site.engine(prefix, undefined, { timeoutMs: 60_000 });
    try {
      const reducers = allReducers();
      const { history } = await new ClusterState(engine, prefix, 'reader').read(reducers);
      const events: DomainEvent[] = [];
      for await (const delivered of history.after()) events.push(...delivered.events);
      return { allocations: stateSummaryOf(reducers).allocations, events };
    } finally {
      await engine.close();
    }
  }

  const WHOLE = { allocations: ALLOCATIONS, events: EVENTS };
  const keysAt = async (prefix: string) => (await site.gateway.range(prefix)).entries;

  it("the conversion of etcd data from ippool's old format resumes after a crash at any write, and partial data is never read", async (t) => {
    let crashes = 0;
    for (; ; crashes++) {
      const prefix = await legacyPrefix();
      const crashing = intercepted(t, (nth) => assert.ok(nth < crashes, 'crash'));
      const failure = await convert(crashing, prefix).catch((error: unknown) => error as Error);
      if (!failure) break;
      assert.equal(failure.message, 'crash');
      await assert.rejects(contentOf(prefix), { code: 'data_mismatch', message: /an older ippool/ });
      await convert(site.client(t), prefix);
      assert.deepEqual(await contentOf(prefix), WHOLE);
    }
    assert.equal(crashes, 7, 'two marks, the first segment, the state, the history, its index, and the snapshot');
  });

  it("the conversion of etcd data from ippool's old format resumes after the server is killed with SIGKILL", async (t) => {
    const prefix = await legacyPrefix();
    const recorded = recordedOf(LEGACY, 'etcd');
    const args = ['--etcd', site.etcd.endpoints.join(), '--etcd-prefix', prefix];
    // The server kills itself when it encodes the head of the archive: the history is written, and nothing is published.
    const killer = `const { stringify } = JSON;
      JSON.stringify = (value, ...rest) => {
        if (value?.since === 0 && value.chunks) process.kill(process.pid, 'SIGKILL');
        return stringify(value, ...rest);
      };`;
    const preload = `--import=data:text/javascript,${encodeURIComponent(killer)}`;
    const server = spawn(process.execPath, [preload, MAIN, 'serve', '--port', '0', ...args, ...KEEP_HISTORY], {
      env: clockAt(recorded.at),
      stdio: 'ignore',
    });
    t.after(() => server.kill('SIGKILL'));
    assert.deepEqual(await once(server, 'exit'), [null, 'SIGKILL']);
    const names = (await keysAt(prefix)).map(({ key }) => key.slice(prefix.length).split('/')[0]);
    assert.deepEqual([names.includes('archive'), names.includes('snapshot')], [true, false]);
    await assertSameAnswers(recorded, args);
  });

  it("a second node can take over the conversion of etcd data from ippool's old format at any step", async (t) => {
    for (let at = 0; at < 7; at++) {
      const prefix = await legacyPrefix();
      const overtaken = intercepted(t, (nth) => (nth === at ? convert(site.client(t), prefix) : undefined));
      await convert(overtaken, prefix);
      assert.deepEqual(await contentOf(prefix), WHOLE);
    }
  });

  it("a node finishes converting etcd data from ippool's old format after a second node takes over and crashes", async (t) => {
    const prefix = await legacyPrefix();
    const dying = intercepted(t, (nth) => assert.ok(nth < 3));
    const first = intercepted(t, (nth) => (nth === 3 ? assert.rejects(convert(dying, prefix)) : undefined));
    await convert(first, prefix, 5000);
    assert.deepEqual(await contentOf(prefix), WHOLE);
  });

  it("converting etcd data from ippool's old format locks out nodes of the old version, and includes their last writes", async (t) => {
    const prefix = await legacyPrefix();
    const at = (EVENTS.at(-1)?.at ?? 0) + 1;
    const event = {
      type: 'ip_allocated',
      network: 'default',
      ip: '172.16.0.9',
      vm_id: 'late',
      nic: '',
      at,
      actor: 'ops',
      request_id: 'r',
    };
    const late = intercepted(t, async (nth) => {
      if (nth > 0) return;
      await putKeys(site.gateway, prefix, [
        ['ip/default/ac100009', JSON.stringify(event)],
        [`ev/${(16 ** 12 - 1 - at).toString(16)}/a/boot/fffffffffffe`, JSON.stringify([event])],
        ['head', String(at)],
      ]);
    });
    await convert(late, prefix);
    assert.deepEqual(await contentOf(prefix), { allocations: ALLOCATIONS + 1, events: [...EVENTS, event] });
    assert.deepEqual(await keysAt(`${prefix}fence/`), []);
  });

  it("converting etcd data from ippool's old format keeps thousands of history events in order", async (t) => {
    const prefix = await legacyPrefix([['head', '5000']]);
    const events = Array.from({ length: 4500 }, (_, at) => ({ type: 'reservation_removed', network: 'n', at }));
    const puts = events.map((event) => ({
      put: [`${prefix}ev/${(16 ** 12 - 1 - event.at).toString(16)}/a/b/c`, JSON.stringify([event])] as const,
    }));
    for (let first = 0; first < puts.length; first += 100) await site.gateway.change(puts.slice(first, first + 100));
    await convert(site.client(t), prefix);
    assert.deepEqual(await contentOf(prefix), { allocations: 0, events });
  });

  it("converting etcd data from ippool's old format succeeds if an old node had started but stored nothing", async (t) => {
    const prefix = await legacyPrefix([['fence/a', 'x']]);
    await convert(site.client(t), prefix);
    assert.deepEqual(await contentOf(prefix), { allocations: 0, events: [] });
  });

  const refusals = [
    ['a node of the old version is running', 'node/a', 'data_locked', /node a/],
    ['a stored allocation is corrupt', 'ip/default/ac100063', 'data_corrupt', /ip\/default\/ac100063/],
    ['a stored history event is corrupt', 'ev/ffffffffffff/a/b/c', 'data_corrupt', /ev\/ffffffffffff/],
  ] as const;
  for (const [what, key, code, message] of refusals) {
    it(`converting etcd data from ippool's old format fails and changes nothing if ${what}`, async (t) => {
      const prefix = await legacyPrefix([...KEYS, [key, '{']]);
      const keys = await keysAt(prefix);
      await assert.rejects(convert(site.client(t), prefix, 10_000), { code, message });
      assert.deepEqual(await keysAt(prefix), keys);
    });
  }

  it('a node refuses to start, and leaves etcd unchanged, if an earlier version of ippool left a data migration unfinished', async (t) => {
    const prefix = await legacyPrefix([...KEYS, ['moving', '0123456789abcdef']]);
    const keys = await keysAt(prefix);
    await convert(site.client(t), prefix);
    const opening = site.store(t, { prefix }).open(() => undefined);
    await assert.rejects(opening, { code: 'data_mismatch', message: /unfinished migration/ });
    assert.deepEqual(await keysAt(prefix), keys);
  });

  it("writing a cluster's whole state to etcd fails with data_mismatch if the key prefix contains data in ippool's old format", async (t) => {
    const prefix = await legacyPrefix();
    const engine = site.engine(prefix);
    t.after(() => engine.close());
    await assert.rejects(new ClusterState(engine, prefix, 'word').write([]), { code: 'data_mismatch' });
  });

  it('a new cluster writes a marker key to etcd that keeps ippool versions with the old data format from starting', async (t) => {
    const prefix = site.prefix();
    const engine = site.engine(prefix);
    t.after(() => engine.close());
    await engine.open(true);
    assert.deepEqual(await keysAt(prefix), [], 'only looked at');
    await engine.open();
    assert.equal((await keysAt(prefix))[0]?.key, `${prefix}moving`);
    assert.equal(await new LegacyEtcd(site.client(t), prefix).isPresent(), false);
  });
});
