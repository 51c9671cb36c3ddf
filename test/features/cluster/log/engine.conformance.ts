import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Document, Engine, EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { encodeLogRecord } from '../../../../src/features/cluster/log/record.ts';
import { until } from '../../../support/until.ts';

/** Makes an engine on an empty place, and a function that makes further ones on the same place. */
export interface EnginePlace {
  readonly name: string;
  readonly place: (t: TestContext) => {
    readonly engine: () => Engine;
    /** Forgets everything up to now that a watch could still deliver. */
    readonly compact: () => Promise<void>;
  };
}

/** What the shared log requires of the database under it. */
export function engineConformance({ name, place }: EnginePlace): void {
  const textOf = (documents: readonly (Document | undefined)[]) => documents.map((each) => each?.value.toString());

  describe(`engine: ${name}`, () => {
    it("a cluster's storage backend applies a conditional write only if all conditions hold, and otherwise returns the current values", async (t) => {
      const engine = await opened(place(t).engine());
      await engine.change({ put: [['a', '1'], ['c', '']] }); // prettier-ignore
      const isDone = async (...when: [string, string | undefined][]) => (await engine.change({ when })).isDone;
      assert.deepEqual(
        [await isDone(['a', '1']), await isDone(['a', '2']), await isDone(['a', '']), await isDone(['a', undefined])],
        [true, false, false, false],
      );
      assert.deepEqual(
        [await isDone(['b', undefined]), await isDone(['b', '']), await isDone(['c', ''])],
        [true, false, true],
      );
      assert.equal(await isDone(['a', '1'], ['c', undefined]), false);
      const refused = await engine.change({ when: [['b', '1'], ['a', '2']], put: [['b', 'x']], remove: ['a'] }); // prettier-ignore
      assert.deepEqual([refused.isDone, textOf(refused.found)], [false, [undefined, '1']]);
      assert.deepEqual(textOf([await (await engine.view()).get('b')]), [undefined]);
    });

    it("a cluster's storage backend accepts a value of the maximum size, even in a conditional transaction that also writes a second key", async (t) => {
      const engine = await opened(place(t).engine());
      const large = Buffer.alloc(engine.maxDocumentBytes ?? 100_000, 'x');
      const when = ['fence', 'segment', 'index'].map((each) => [each.padEnd(300, '-'), undefined] as const);
      await engine.change({ when, put: [['head', 'x'.repeat(1000)], ['large', large]] }); // prettier-ignore
      assert.equal((await (await engine.view()).get('large'))?.value.length, large.length);
    });

    it("a cluster's storage backend gives each write a higher revision, and records for each key the revision that last wrote it", async (t) => {
      const engine = await opened(place(t).engine());
      const first = await engine.change({ put: [['a', '1'], ['b', '1']] }); // prettier-ignore
      const second = await engine.change({ put: [['a', '2']] });
      const view = await engine.view();
      assert.deepEqual(
        [(await view.get('a'))?.position, (await view.get('b'))?.position],
        [second.position, first.position],
      );
      assert.ok(second.position > first.position && view.position >= second.position);
    });

    it("a cluster's storage backend deletes one key, or all keys under a prefix, and no others", async (t) => {
      const engine = await opened(place(t).engine());
      const names = ['a', 'a/1', 'a/2/3', 'a0', 'ab', 'b'];
      await engine.change({ put: names.map((each) => [each, 'x']) });
      await engine.change({ remove: ['a/', 'b', 'none'] });
      assert.deepEqual(
        (await (await engine.view()).list('a')).map((each) => each.name),
        ['a', 'a0', 'ab'],
      );
      assert.equal(await (await engine.view()).get('b'), undefined);
    });

    it("a snapshot read of a cluster's storage backend lists 200 keys in order, and does not see later writes", async (t) => {
      const engine = await opened(place(t).engine());
      const names = Array.from({ length: 200 }, (_, n) => `a/${String(n).padStart(3, '0')}`);
      for (let n = 0; n < 200; n += 100) {
        await engine.change({ put: names.slice(n, n + 100).map((each) => [each, each]) });
      }
      const view = await engine.view();
      await engine.change({ put: [['a/000', 'later'], ['a/500', 'later']] }); // prettier-ignore
      const found = await view.list('a/');
      assert.deepEqual([found.map((each) => each.name), textOf(found)], [names, names]);
      assert.deepEqual(
        (await view.list('a/', 'a/150')).map((each) => each.name),
        names.slice(150),
      );
      assert.equal(textOf([await view.get('a/000')])[0], 'a/000');
      assert.deepEqual(await view.list('b/'), []);
    });

    it("a cluster's storage backend ignores a repeated log append, and rejects one with a stale fencing token or to a closed log segment", async (t) => {
      const engine = await opened(place(t).engine());
      await engine.change({ put: [['log/fence/n', 'w']] });
      const record = (n: number, word = 'w') =>
        ({
          name: `log/record/1/${n}`,
          value: encodeLogRecord([]),
          units: [],
          fence: ['log/fence/n', word],
          next: 'log/segment/2',
        }) as const;
      assert.equal(await engine.append(record(1)), 'appended');
      const before = await (await engine.view()).get('log/record/1/1');
      assert.equal(await engine.append(record(1)), 'appended', 'an earlier attempt had arrived');
      assert.equal((await (await engine.view()).get('log/record/1/1'))?.position, before?.position);
      assert.equal(await engine.append(record(2, 'old')), 'fenced');
      await engine.change({ put: [['log/segment/2', 'w']] });
      assert.equal(await engine.append(record(3)), 'closed');
      assert.equal(await engine.append(record(3, 'old')), 'fenced');
      assert.deepEqual((await (await engine.view()).list('log/record/')).length, 1);
    });

    it("a watch on a cluster's storage backend delivers every write under the prefix log/ after a given revision, and nothing else", async (t) => {
      const { engine: make } = place(t);
      const engine = await opened(make());
      const { position } = await engine.change({ put: [['log/a', '0']] });
      for (const [n, key] of ['log/b', 'other', 'log/a', 'log/b'].entries()) {
        await engine.change({ put: [[key, String(n)]] });
      }
      await engine.change({ remove: ['log/b'] });
      const delivered: Document[] = [];
      const end = make().watch(position, { put: (document) => delivered.push(document), ended: assert.ifError });
      const last = await engine.change({ put: [['log/c', 'x'.repeat(1_000_000)]] });
      await until(() => delivered.at(-1)?.position === last.position);
      end();
      assert.deepEqual(
        delivered.map((each) => each.name),
        ['log/b', 'log/a', 'log/b', 'log/c'],
      );
      assert.equal(delivered.at(-1)?.value.length, 1_000_000);
      assert.deepEqual(await engine.last(), { position: last.position, newest: last.position });
      const { position: later } = await engine.change({ put: [['other', '']] });
      assert.deepEqual(await engine.last(), { position: later, newest: last.position });
    });

    it('a cluster\'s storage backend ends a watch with a "compacted" error if the watch starts at a revision that is no longer retained', async (t) => {
      const { engine: make, compact } = place(t);
      const engine = await opened(make());
      const { position } = await engine.change({ put: [['log/a', '1']] });
      for (const value of ['2', '3']) await engine.change({ put: [['log/a', value]] });
      await compact();
      const errors: EngineError[] = [];
      engine.watch(position - 1, { put: () => assert.fail('delivered'), ended: (error) => errors.push(error) });
      await until(() => errors.length > 0);
      assert.deepEqual(
        errors.map(({ failure }) => failure),
        ['compacted'],
      );
    });

    it("when a node registers again, the cluster's storage backend replaces the node's previous registration", async (t) => {
      const engine = await opened(place(t).engine());
      for (const value of ['1', '2']) await engine.announce('node/a', value);
      assert.deepEqual(textOf(await (await engine.view()).list('node/')), ['2']);
    });
  });
}

async function opened(engine: Engine): Promise<Engine> {
  await engine.open();
  return engine;
}
