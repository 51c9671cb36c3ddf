import assert from 'node:assert/strict';
import type { Raw } from '../../../src/config/load.ts';
import { startService } from '../../cli/in-process.ts';
import { MAIN, startServer } from '../../support/server.ts';
import { clockAt, KEEP_HISTORY, type Recorded, RETENTION_DAYS, withClockAt } from './fixtures.ts';
import { type Answers, answersOf, call, PIN, startWithHook } from './scenario.ts';

/** Starts the current server on the data of a release. It must answer as that release did, and continue where it stopped. */
export async function assertSameAnswers({ at, answers }: Recorded, args: readonly string[]): Promise<void> {
  const command = [process.execPath, MAIN, 'serve'] as const;
  const server = await startServer({ command, args: [...args, ...KEEP_HISTORY], env: clockAt(at) });
  await assertContinues(server.url, answers).finally(() => server.stop());
}

/** The same with a service in this process, which starts much faster. @param settings by the names of the flags of `serve` */
export async function assertSameAnswersInProcess({ at, answers }: Recorded, settings: Raw): Promise<void> {
  await withClockAt(at, async () => {
    const service = await startService({ ...settings, 'audit-retention': RETENTION_DAYS });
    await assertContinues(service.url, answers).finally(() => service.stop());
  });
}

/** The same for a folder into which a backup of the release was restored. New VMs must wait there until `resume`. */
export async function assertSameAnswersAfterRestore({ at, answers }: Recorded, data: string): Promise<void> {
  await withClockAt(at, async () => {
    const service = await startService({ data, 'audit-retention': RETENTION_DAYS });
    const { url } = service;
    try {
      await assertAnswers(url, answers);

      const { body } = await call(url, 'POST', '/allocations', { network: 'web', vm_id: 'new' });
      assert.equal(body.code, 'agents_pending');
      assert.equal((await call(url, 'POST', '/resume')).status, 200);
      await assertAllocates(url, answers);
    } finally {
      await service.stop();
    }
  });
}

async function assertContinues(url: string, answers: Answers): Promise<void> {
  await assertAnswers(url, answers);
  await assertAllocates(url, answers);
  await assertGivesNote(url);
  if (networkNamesIn(answers).includes('hooked')) await assertRoster(url);
}

function networkNamesIn(answers: Answers): unknown[] {
  return (answers['/networks'] as { name: unknown }[]).map(({ name }) => name);
}

/** A VM that runs stays on its host, unless that host is retired. */
async function assertRoster(url: string): Promise<void> {
  assert.match(await startWithHook(url, 'hv8', 'running'), /"code":"host_mismatch"/);
  assert.match(await startWithHook(url, 'hv8', 'orphan'), /^ippool ok/);
  assert.deepEqual((await call(url, 'GET', '/hosts/hv4')).body.problem_details, [{ kind: 'vm', vm_id: 'served' }]);
}

/** A hook's note needs the format of 2.0.0, to which a cluster must have raised an older log before it became ready. */
async function assertGivesNote(url: string): Promise<void> {
  assert.match(await startWithHook(url, 'hv9', 'new', 'web'), /^ippool ok\n[^]*^note /m);
}

async function assertAnswers(url: string, answers: Answers): Promise<void> {
  const current = await answersOf(url, Object.keys(answers));
  for (const [path, answer] of Object.entries(answers)) {
    const [expected, actual] = [answer, current[path]].map(withoutClusterEvents);
    assert.deepEqual({ [path]: asRecorded(actual, expected) }, { [path]: expected });
  }
}

async function assertAllocates(url: string, answers: Answers): Promise<void> {
  const allocate = async (body: object) => (await call(url, 'POST', '/allocations', { network: 'web', ...body })).body;
  assert.equal((await allocate({ vm_id: 'other', ip: '10.1.0.2' })).code, 'address_taken');
  assert.equal((await allocate({ vm_id: 'other', ip: '10.1.0.100' })).code, 'address_taken');
  assert.equal((await allocate({ vm_id: 'returning' })).ip, '10.1.0.100');
  assert.equal((await allocate({ vm_id: 'mail' })).ip, '10.1.0.30');
  const networks = networkNamesIn(answers);
  if (networks.includes('lan')) await assertHeld(url);
  if (networks.includes('pinned')) await assertPinned(url);
}

async function assertPinned(url: string): Promise<void> {
  // After a restore, the network waits for its host. A report without pins keeps the stored ones.
  const { restored_at } = (await call(url, 'GET', '/hosts/hv5')).body;
  if (restored_at) {
    await call(url, 'PUT', '/hosts/hv5', { bindings: [{ networks: ['pinned'] }], recovered_from: restored_at });
  }
  const { body } = await call(url, 'POST', '/allocations', { network: 'pinned', vm_id: 'new', mac: PIN.mac });
  assert.equal(body.ip, PIN.ip, JSON.stringify(body));
}

/** Release 568267cc marks a hold only by the reason of its reservation. Only the agent can end that hold. */
async function assertHeld(url: string): Promise<void> {
  const held = async () => (await call(url, 'GET', '/hosts/hv1/vms/held')).body.held as { id: string }[];
  const ids = (await held()).map(({ id }) => id);
  assert.equal(ids.length, 1);
  assert.equal((await call(url, 'DELETE', `/networks/lan/reservations/${ids.join()}`)).body.code, 'address_reserved');
  await call(url, 'PUT', '/hosts/hv1', { bindings: [{ networks: ['lan'] }], confirmed: ids });
  assert.deepEqual(await held(), []);
}

/** A cluster records that its nodes come and go. */
function withoutClusterEvents(answer: unknown): unknown {
  return Array.isArray(answer) ? answer.filter((entry) => !isObject(entry) || entry.request_id !== 'cluster') : answer;
}

/** `current` without the fields that `recorded` lacks, because an answer may gain fields. */
export function asRecorded(current: unknown, recorded: unknown): unknown {
  if (Array.isArray(current) && Array.isArray(recorded)) {
    return current.map((item, index) => asRecorded(item, recorded[index]));
  }
  if (!isObject(current) || !isObject(recorded)) return current;
  return Object.fromEntries(Object.entries(recorded).map(([key, value]) => [key, asRecorded(current[key], value)]));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
