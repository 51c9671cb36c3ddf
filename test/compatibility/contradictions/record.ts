// Drives a release through each sequence, and keeps the data folders that it damaged; see ../README.md.
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { startServer } from '../../support/server.ts';
import { until } from '../../support/until.ts';
import { call } from '../data/scenario.ts';
import { releaseOf } from '../fixtures.ts';
import { Client } from './client.ts';
import { FOLDER } from './fixtures.ts';
import { SEQUENCES } from './sequences.ts';

/** Some sequences are races. A release that survives this many attempts is not prone to the sequence. */
const ATTEMPTS = 4;
/** These are recorded a second time, with a snapshot that the release wrote afterwards. */
const WITH_SNAPSHOT = ['takeover-given-away', 'import-of-one-uuid'];
const COMPACT_BYTES = 6000;

const [checkout, commit] = process.argv.slice(2);
if (checkout === undefined) {
  console.error('Usage: node --import tsx test/compatibility/contradictions/record.ts BUILT_CHECKOUT [COMMIT]');
  process.exit(2);
}
const command = [process.execPath, resolve(checkout, 'dist/main.js'), 'serve'] as const;
const target = join(FOLDER, releaseOf(resolve(checkout), commit));
const serve = (data: string) => startServer({ command, args: ['--data', data, '--compact-bytes', `${COMPACT_BYTES}`] });

/** Whether the release refuses the first journal of a folder with exit code 65. */
async function isRefused(data: string): Promise<boolean> {
  const copy = `${data}-copy`;
  cpSync(join(data, 'journal-0.jsonl'), join(copy, 'journal-0.jsonl'));
  try {
    await (await serve(copy)).stop();
    return false;
  } catch (error) {
    if (String(error).includes('exited with 65')) return true;
    throw error;
  }
}

/** Allocates until the release has written a snapshot, and once more after it. */
async function compact(client: Client, data: string): Promise<void> {
  const has = (pattern: RegExp) => readdirSync(data).some((name) => pattern.test(name));
  const allocate = (vm_id: string) => client.must('POST', '/ip/allocate', { vm_id, hostname: 'h'.repeat(60) });
  for (let count = 1; !has(/^journal-[1-9]/); count++) await allocate(`vm-${count}`);
  await until(() => has(/^snapshot-\d+\.json$/));
  await allocate('last');
}

async function record(name: string, sequence: string, attempt: number): Promise<boolean> {
  const work = mkdtempSync(join(tmpdir(), 'ippool-record-'));
  const data = join(work, 'data');
  try {
    const server = await serve(data);
    const client = new Client(server);
    let allocations: unknown;
    try {
      await SEQUENCES[sequence]!(client, attempt);
      await client.must('POST', '/ip/allocate', { vm_id: 'later' });
      if (name !== sequence) await compact(client, data);
      allocations = (await call(server.url, 'GET', '/allocations')).body;
    } finally {
      await server.stop();
    }
    if (!(await isRefused(data))) return false;
    cpSync(data, join(target, name, 'data'), { recursive: true, filter: (path) => !path.endsWith('LOCK') });
    const lines = (items: unknown) => (items as unknown[]).map((item) => JSON.stringify(item)).join(',\n');
    const text = `{"at":${Date.now()},"told":[\n${lines(client.told)}\n],"allocations":[\n${lines(allocations)}\n]}\n`;
    writeFileSync(join(target, name, 'answers.json'), text);
    return true;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

for (const sequence of Object.keys(SEQUENCES)) {
  for (const name of WITH_SNAPSHOT.includes(sequence) ? [sequence, `${sequence}-then-snapshot`] : [sequence]) {
    let isRecorded = existsSync(join(target, name));
    try {
      for (let attempt = 0; attempt < ATTEMPTS && !isRecorded; attempt++) {
        isRecorded = await record(name, sequence, attempt);
      }
      console.error(`${name}: ${isRecorded ? 'recorded' : 'the release is not prone to it'}`);
    } catch (error) {
      console.error(`${name}: the release cannot run it: ${String(error)}`);
    }
  }
}
