import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AuditEntry, Network, Reservation, Tenure } from '../../src/client/client.ts';
import { served } from './served.ts';

const { json, output, run } = served();
const HOUR = 3_600_000;

describe('ippool audit', () => {
  it('"ippool audit --user" lists one user\'s entries, whereas --actor filters nothing and prints a hint to use --user', async () => {
    for (const name of ['bert', 'carl']) await output('allocate', '--vm', name, '--actor', name);
    const usersOf = (entries: AuditEntry[]) => entries.map(({ user }) => user);
    assert.deepEqual(usersOf(await json('audit', '--user', 'bert')), ['bert']);
    const { stdout, stderr } = await run('audit', '--actor', 'bert', '--action', 'ip_allocated');
    assert.match(stdout, /carl/);
    assert.match(stderr, /--user bert/);
  });

  it('"ippool audit" interprets a duration such as 12h in --since or --until as 12 hours ago', async () => {
    await output('allocate', '--vm', 'recent', '--actor', 'dora');
    const count = async (...flags: string[]) => (await json<AuditEntry[]>('audit', '--user', 'dora', ...flags)).length;
    assert.equal(await count('--since', '12h'), 1);
    assert.equal(await count('--since', '-12h', '--until', '+1h'), 1);
    assert.equal(await count('--until', '12h'), 0);
  });
});

describe('ippool history --at', () => {
  it('"ippool history --at" searches the whole day if given a date, but only the instant 12 hours ago if given 12h', async () => {
    const ip = '10.50.0.77';
    await output('allocate', '--vm', 'owner', '--ip', ip);
    const [tenure] = await json<Tenure[]>('history', ip);
    const owners = async (at: string) => (await json<Tenure[]>('history', ip, '--at', at)).map(({ vm_id }) => vm_id);
    assert.deepEqual(await owners(String(tenure?.from.slice(0, 10))), ['owner']);
    assert.deepEqual(await owners('today'), ['owner']);
    assert.deepEqual(await owners('12h'), []);
  });
});

describe('the flag --until', () => {
  it('--until sets and removes the end date of a network with the status "reserved"', async () => {
    await output('network', 'add', '10.60.0.0/16', '--container');
    const reserved = ['--status', 'reserved', '--until', '2999-01-01'];
    const [carved] = await json<Network[]>('network', 'carve', '10.60.0.0/16', '--length', '24', ...reserved);
    assert.equal(carved?.expires_at, '2999-01-01T00:00:00.000Z');
    assert.equal((await json<Network>('network', 'update', carved.id, '--until', 'none')).expires_at, undefined);
  });

  it('network add refuses the end date --until unless --status reserved is given', async () => {
    const { stderr } = await run('network', 'add', '10.61.0.0/24', '--until', '7d');
    assert.match(stderr, /--until .*--status reserved/);
    assert.doesNotMatch(await output('network', 'list'), /10\.61\./);
  });

  it('"reservation add --until 1d12h" creates a reservation that expires 36 hours from now', async () => {
    const before = Date.now();
    const { expires_at } = await json<Reservation>('reservation', 'add', '10.50.0.200', '--until', '1d12h');
    const start = Date.parse(String(expires_at)) - 36 * HOUR;
    assert.ok(before <= start && start <= Date.now(), String(expires_at));
  });
});
