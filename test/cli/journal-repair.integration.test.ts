import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { PoolError } from '../../src/base/errors.ts';
import { call } from '../compatibility/data/scenario.ts';
import type { Finished } from '../support/cli.ts';
import { ippool, startService } from './in-process.ts';
import { adviceIn, runAdvice } from './remedies/advice.ts';

type Ask = (method: string, path: string, body?: object) => ReturnType<typeof call>;

describe('ippool journal repair', () => {
  let root: string;

  async function serving<T>(data: string, use: (ask: Ask) => Promise<T>): Promise<T> {
    const service = await startService({ data });
    return use((...request) => call(service.url, ...request)).finally(() => service.stop());
  }

  before(async () => {
    root = mkdtempSync(join(tmpdir(), 'ippool-repair-'));
    await serving(join(root, 'sound'), async (ask) => {
      const must: Ask = async (...request) => {
        const answer = await ask(...request);
        assert.ok(answer.status < 300, JSON.stringify(answer.body));
        return answer;
      };
      await must('POST', '/networks', { name: 'lab', cidr: '10.1.0.0/24' });
      await must('POST', '/networks', { name: 'served', cidr: '10.2.0.0/24', unique_mac: true });
      for (const vm_id of ['a', 'b', 'c']) await must('POST', '/allocations', { network: 'lab', vm_id });
      await must('PATCH', '/networks/lab', { drain: true });
      await must('DELETE', '/networks/lab?force=true');
      await must('PUT', '/hosts/hv1', { bindings: [{ networks: ['served'] }] });
      for (const vm_id of ['lost', 'edited']) await must('POST', '/ip/allocate', { vm_id });
      await must('POST', '/ip/allocate', { vm_id: 'edited', hostname: 'new' });
      await must('POST', '/ip/allocate', { vm_id: 'last' });
    });
  });
  after(() => rmSync(root, { recursive: true }));

  /** A copy in which one byte of the first matching line has changed. @param at from the end of the line, if negative */
  function damaged(pattern: RegExp, at = 2): string {
    const data = mkdtempSync(join(root, 'data-'));
    cpSync(join(root, 'sound'), data, { recursive: true });
    const bytes = readFileSync(join(data, 'journal-0.jsonl'));
    const { index, 0: line } = new RegExp(`^.*${pattern.source}.*\n`, 'm').exec(bytes.toString())!;
    const offset = index + (at < 0 ? line.length + at : at);
    bytes[offset] = bytes[offset] === 0x30 ? 0x31 : 0x30;
    writeFileSync(join(data, 'journal-0.jsonl'), bytes);
    return data;
  }

  async function repair(data: string, ...flags: string[]): Promise<string[]> {
    return lossesOf(await ippool(['journal', 'repair', ...flags, data]));
  }

  function lossesOf({ code, stdout, stderr }: Finished): string[] {
    assert.equal(code, 0, stderr);
    return stdout.split('\n').filter((line) => line.startsWith('LOST'));
  }

  /** Runs the repair that a refused start advises. */
  async function repairAsAdvised(data: string) {
    const refusal = await serving(data, () => assert.fail('It has started')).catch((error: PoolError) => error);
    assert.equal(refusal.code, 'data_corrupt');
    return ippool(adviceIn(refusal.message, 'journal repair').replace(/ DIR$/, ` ${data}`).split(' '));
  }

  const vmsOf = async (ask: Ask) => (await ask('GET', '/allocations')).body.map(({ vm_id }) => vm_id).sort();
  const allocateServed = (ask: Ask) => ask('POST', '/allocations', { network: 'served', vm_id: 'new' });

  for (const [what, at] of [
    ['checksum', -5],
    ['newline', -1],
  ] as const) {
    it(`journal repair loses no allocation if only the ${what} of a journal record is damaged`, async () => {
      const data = damaged(/"vm_id":"lost"/, at);
      assert.deepEqual(await repair(data), []);
      await serving(data, async (ask) => {
        assert.deepEqual(await vmsOf(ask), ['edited', 'last', 'lost']);
        assert.equal((await allocateServed(ask)).status, 201);
      });
    });
  }

  it('journal repair --accept-loss drops and names only the damaged record, and keeps all other allocations', async () => {
    const data = damaged(/"vm_id":"lost"/);
    const lost = await repair(data, '--accept-loss');
    assert.equal(lost.length, 1);
    assert.match(lost[0]!, /record \d+ is missing; .* ip_allocated 172\.16\.0\.2 for lost /);
    assert.equal((await ippool(['backup', join(data, 'backup.gz'), '--db', data])).code, 0);
    await serving(data, async (ask) => {
      assert.equal((await allocateServed(ask)).body.code, 'agents_pending');
      assert.equal((await ask('POST', '/networks/lab/restore')).status, 200);
      assert.deepEqual(await vmsOf(ask), ['a', 'b', 'c', 'edited', 'last']);
    });
  });

  it('journal repair shows which allocation would be lost before it advises --accept-loss, and keeps the other VMs', async () => {
    const data = damaged(/"vm_id":"lost"/);
    const journal = readFileSync(join(data, 'journal-0.jsonl'));
    const { stderr } = await repairAsAdvised(data);
    assert.match(stderr, /172\.16\.0\.2 for lost/);
    assert.deepEqual(readFileSync(join(data, 'journal-0.jsonl')), journal);
    assert.equal((await runAdvice(stderr, 'journal repair')).code, 0);
    assert.deepEqual(await serving(data, vmsOf), ['edited', 'last']);
  });

  it('journal repair rebuilds a lost allocation from a later change to that allocation', async () => {
    const data = damaged(/"vm_id":"edited"/);
    assert.equal((await repair(data, '--accept-loss')).length, 1);
    assert.deepEqual(await serving(data, vmsOf), ['edited', 'last', 'lost']);
  });

  it("the server refuses to restore a deleted network after journal repair has dropped a damaged record from that network's history", async () => {
    const data = damaged(/"ip_released".*"vm_id":"b"/);
    assert.equal((await repair(data, '--accept-loss')).length, 1);
    const { status, body } = await serving(data, (ask) => ask('POST', '/networks/lab/restore'));
    assert.deepEqual([status, body.code], [409, 'history_incomplete']);
  });

  it("journal repair keeps a network and its allocations if the record of the network's deletion is lost", async () => {
    const data = damaged(/"type":"network_removed"/);
    await repair(data, '--accept-loss');
    assert.deepEqual(await serving(data, vmsOf), ['a', 'b', 'c', 'edited', 'last', 'lost']);
  });

  it('rerunning journal repair after an interruption at any file rename gives the same result as an uninterrupted repair', async (t) => {
    const whole = damaged(/"vm_id":"lost"/);
    const expected = [await repair(whole, '--accept-loss'), await serving(whole, vmsOf)];
    const { rename } = fs;
    for (let step = 0; ; step++) {
      const data = damaged(/"vm_id":"lost"/);
      let left = step;
      const failing = t.mock.method(fs, 'rename', (from, to) =>
        left-- > 0 ? rename(from, to) : Promise.reject(new Error('interrupted')),
      );
      syncBuiltinESMExports();
      const { code } = await ippool(['journal', 'repair', '--accept-loss', data]).finally(() => {
        failing.mock.restore();
        syncBuiltinESMExports();
      });
      if (code === 0) return assert.ok(step > 8, `only ${step} renames`);
      const first = await repairAsAdvised(data);
      // Until the plan is stored, the loss must be accepted again.
      const last = first.code === 0 ? first : await runAdvice(first.stderr, 'journal repair');
      assert.deepEqual([lossesOf(last), await serving(data, vmsOf)], expected, `step ${step}`);
    }
  });
});
