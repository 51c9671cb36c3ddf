import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { ippool, startService } from '../../cli/in-process.ts';
import { ramdir } from '../../support/ramdir.ts';
import { startServer } from '../../support/server.ts';
import { sized } from '../../support/size.ts';
import { call } from '../data/scenario.ts';
import { type Fixture, fixtures, type Listed } from './fixtures.ts';
import { UUID } from './sequences.ts';

const KEEP_HISTORY = { 'audit-retention': '36500' };

const lineOf = ({ ip, vm_id, nic, hostname }: Listed) => [ip, vm_id, nic, hostname].filter(Boolean).join(' ');

/** What the release listed last, with what it had promised and lost. */
function expectedOf({ name, allocations }: Fixture): string[] {
  const isSecond = ({ ip }: Listed) => name.startsWith('import') && ['10.1.0.20', '10.1.0.21'].includes(ip);
  const listed = allocations.map((each) => lineOf(isSecond(each) ? { ...each, nic: 'duplicate-1' } : each));
  return [...listed, ...(name.includes('delete') ? ['10.1.0.5 lb2 vip lb2'] : [])].sort();
}

const isDisputed = ({ name }: Fixture) => name.startsWith('takeover-given-away');

function copyOf(t: TestContext, fixture: Fixture) {
  const root = mkdtempSync(join(ramdir(), 'ippool-contradictions-'));
  t.after(() => rmSync(root, { recursive: true }));
  const data = join(root, 'data');
  fixture.copyTo(data);
  return { root, data };
}

async function serving<T>(data: string, use: (url: string) => Promise<T>, settings = {}): Promise<T> {
  const service = await startService({ data, ...KEEP_HISTORY, ...settings });
  try {
    return await use(service.url);
  } finally {
    await service.stop();
  }
}

async function get(url: string, path: string) {
  const { status, body } = await call(url, 'GET', path);
  assert.equal(status, 200, JSON.stringify(body));
  return body;
}

/** A server that runs for long enough continues the renumbering of a fixture, and adds an address. Only 10.2.0.50 was stored there. */
const isStored = ({ ip }: Listed) => !ip.startsWith('10.2.0.') || ip === '10.2.0.50';

/** The allocations of a server, and the serious problems that it knows of. */
async function stateOf(url: string) {
  const { conflicts } = await get(url, '/verify');
  const { findings } = await get(url, '/check?severity=error');
  return {
    allocations: (await get(url, '/allocations')).filter(isStored).map(lineOf).sort(),
    conflicts: conflicts.filter(({ severity }) => severity === 'high').map(({ problem }) => problem),
    findings: findings.map(({ problem }) => problem),
  };
}

function assertKept(fixture: Fixture, { allocations, conflicts, findings }: Awaited<ReturnType<typeof stateOf>>): void {
  assert.deepEqual(allocations, expectedOf(fixture));
  for (const problems of [conflicts, findings]) {
    assert.equal(problems.length, isDisputed(fixture) ? 1 : 0, problems.join());
    for (const problem of problems) assert.match(problem, /^10\.1\.0\.5 .*\bother\b.*\blb2\b/);
  }
}

async function succeeds(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await ippool(args);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

/** Makes the server write this many snapshots, without a lasting change. */
async function compact(data: string, count: number): Promise<void> {
  const newest = () =>
    Math.max(0, ...readdirSync(data).map((name) => Number(/^snapshot-(\d+)\.json$/.exec(name)?.[1] ?? 0)));
  const work = async (url: string) => {
    for (let left = count; left > 0; left--) {
      for (const before = newest(); newest() === before; await delay(1)) {
        await call(url, 'POST', '/ip/allocate', { vm_id: 'passing', hostname: 'h'.repeat(60) });
        await call(url, 'DELETE', '/ip/release/passing');
      }
    }
  };
  await serving(data, work, { 'compact-bytes': '1024' });
}

const ALL = fixtures();
const DISTINCT = ALL.filter((fixture) => ALL.find(({ records }) => records === fixture.records) === fixture);

for (const fixture of sized(DISTINCT, ALL)) {
  describe(`the folder that ${fixture.release} wrote for ${fixture.name}`, () => {
    it('the server keeps every acknowledged allocation when it opens a journal in which an earlier release wrote contradictory records', async (t) => {
      const { data } = copyOf(t, fixture);
      // Without timers, neither start continues a renumbering, which would add records.
      t.mock.timers.enable({ apis: ['setInterval'] });
      assertKept(fixture, await serving(data, stateOf));
      const once = await succeeds('journal', 'verify', data);
      assertKept(fixture, await serving(data, stateOf));
      assert.equal(await succeeds('journal', 'verify', data), once, 'the second start has nothing to correct');
      t.mock.timers.reset();
      await compact(data, 2);
      assertKept(fixture, await serving(data, stateOf));
      assert.doesNotMatch(await succeeds('journal', 'verify', data), /\[contradiction\]/);
    });

    it('"journal verify", "journal export", and "backup" agree on the allocations in a journal with contradictory records from an earlier release', async (t) => {
      const { root, data } = copyOf(t, fixture);
      const verified = await succeeds('journal', 'verify', data);
      assert.match(verified, /^note .*\[contradiction\]/m);
      assert.match(verified, new RegExp(`sound; .* ${expectedOf(fixture).length} allocations?$`, 'm'));
      assert.match(await succeeds('journal', 'repair', data), /nothing to repair/);

      const exported = await succeeds('journal', 'export', data);
      assert.deepEqual(JSON.parse(exported).allocations.map(lineOf).sort(), expectedOf(fixture));
      const imported = await serving(join(root, 'imported'), async (url) => {
        const { status, body } = await call(url, 'POST', '/import', JSON.parse(exported));
        assert.equal(status, 200, JSON.stringify(body));
        return stateOf(url);
      });
      assertKept(fixture, imported);

      await succeeds('backup', join(root, 'backup.gz'), '--db', data);
      await succeeds('restore', join(root, 'backup.gz'), '--db', join(root, 'restored'));
      assertKept(fixture, await serving(join(root, 'restored'), stateOf));
    });

    it('"journal set-time" and "journal repair" keep all allocations of a journal in which an earlier release wrote contradictory records', async (t) => {
      const set = copyOf(t, fixture).data;
      assert.match(await succeeds('journal', 'set-time', set, '--to', '2026-06-01T00:00:00Z'), /^done/m);
      assertKept(fixture, await serving(set, stateOf));

      const { data } = copyOf(t, fixture);
      const name = readdirSync(data).find((each) => each.startsWith('snapshot-')) ?? 'journal-0.jsonl';
      writeFileSync(join(data, name), readFileSync(join(data, name)).fill('x', 10, 12));
      assert.doesNotMatch(await succeeds('journal', 'repair', data), /LOST/);
      assertKept(fixture, await serving(data, stateOf));
    });
  });
}

const named = (name: string) => ALL.find((each) => each.name === name)!;

describe('a folder with a contradiction of an earlier release', () => {
  it('at startup, the server logs the contradictory journal records that an earlier release wrote, and how it has corrected them', async (t) => {
    const server = await startServer({ args: ['--data', copyOf(t, named('takeover-beside-delete')).data] });
    await server.stop();
    const lines = server
      .stdout()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const { level, contradictions, corrections } = lines.find((line) => 'contradictions' in line);
    assert.match(String(level), /^(warn|40)$/);
    assert.match(contradictions.join(), /^record 5: /);
    assert.match(corrections.join(), /^ip_allocated 10\.1\.0\.5 for lb2 /);
  });

  it("if the server crashes before saving its corrections to an earlier release's contradictory journal records, it corrects them at the next start", async (t) => {
    const fixture = named('takeover-beside-delete');
    const { data } = copyOf(t, fixture);
    const before = readdirSync(data);
    await serving(data, stateOf);
    const added = readdirSync(data).find((name) => /^journal-\d+\.jsonl$/.test(name) && !before.includes(name));
    const [header] = readFileSync(join(data, added!), 'utf8').split('\n');
    writeFileSync(join(data, added!), `${header}\n`);
    // Unlike this clean stop, a crash notes no last record.
    writeFileSync(join(data, 'LOCK'), '');
    assertKept(fixture, await serving(data, stateOf));
  });

  it("a floating address's history shows its new owner, even if an earlier release moved the address while deleting the previous owner", async (t) => {
    const { data } = copyOf(t, named('takeover-beside-delete'));
    const text = await serving(data, (url) => succeeds('history', '10.1.0.5', '--server', url));
    assert.match(text, /lb2/);
  });

  it('if an earlier release imported a VM twice, with its UUID in upper and lower case, deleting both spellings releases all its addresses', async (t) => {
    const { allocations } = await serving(copyOf(t, named('import-of-one-uuid')).data, async (url) => {
      for (const vm_id of [UUID, UUID.toUpperCase()]) await call(url, 'DELETE', `/vms/${vm_id}`);
      return stateOf(url);
    });
    assert.deepEqual(allocations, ['172.16.0.2 later']);
  });
});

describe('an address that was promised to two VMs', () => {
  const settled = { conflicts: [], findings: [] };

  it('the command that ippool check suggests resolves the conflict over an address that an earlier release gave to two VMs', async (t) => {
    const { data } = copyOf(t, named('takeover-given-away'));
    await serving(data, async (url) => {
      const { code, stdout } = await ippool(['check', '--json', '--severity', 'error', '--server', url]);
      assert.equal(code, 1);
      await succeeds(...JSON.parse(stdout)[0].command.split(' ').slice(1), '--server', url);
    });
    const { allocations, ...problems } = await serving(data, stateOf);
    assert.deepEqual(problems, settled);
    assert.ok(allocations.includes('10.1.0.5 other'));
  });

  it('if an earlier release gave one address to two VMs and one VM is deleted, the address stays reserved for the other VM', async (t) => {
    const { data } = copyOf(t, named('takeover-given-away'));
    await serving(data, async (url) => {
      const allocate = (body: object) => call(url, 'POST', '/allocations', { network: 'web', ...body });
      assert.equal((await allocate({ vm_id: 'other' })).body.ip, '10.1.0.5');
      await call(url, 'DELETE', '/vms/other');
      assert.equal((await allocate({ vm_id: 'third', ip: '10.1.0.5' })).body.code, 'address_reserved');
      assert.equal((await allocate({ vm_id: 'lb2', nic: 'vip', ip: '10.1.0.5', floating: true })).status, 201);
    });
    const { allocations, ...problems } = await serving(data, stateOf);
    assert.deepEqual(problems, settled);
    assert.ok(allocations.includes('10.1.0.5 lb2 vip'));
  });
});
