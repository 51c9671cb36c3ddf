// Lets a release fill each of its stores, and keeps the data with the release's answers; see ../README.md.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { freePorts } from '../../support/programs/etcd.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { startServer } from '../../support/server.ts';
import { releaseOf } from '../fixtures.ts';
import { FOLDER, placeNode, type StoreKind } from './fixtures.ts';
import { answersOf, fill, questionsFor } from './scenario.ts';

const [checkout, commit] = process.argv.slice(2);
if (checkout === undefined) {
  console.error('Usage: node --import tsx test/compatibility/data/record.ts BUILT_CHECKOUT [COMMIT]');
  process.exit(2);
}
const main = resolve(checkout, 'dist/main.js');
const target = join(FOLDER, releaseOf(resolve(checkout), commit));
const work = mkdtempSync(join(tmpdir(), 'ippool-record-'));

const ippool = (...args: string[]) => execFileSync(process.execPath, [main, ...args], { cwd: work, encoding: 'utf8' });
const zip = (file: string, text: string) => writeFileSync(join(target, file), gzipSync(text, { level: 9 }));
const pack = (file: string, dir: string) =>
  execFileSync('tar', ['--create', '--gzip', '--sparse', '--file', join(target, file), '--directory', dir, '.']);

async function serve(kind: StoreKind, args: readonly string[]): Promise<void> {
  const server = await startServer({ command: [process.execPath, main, 'serve'], args, cwd: work });
  try {
    await fill(server.url);
    const answers = await answersOf(server.url, await questionsFor(server.url));
    zip(`${kind}.answers.json.gz`, JSON.stringify({ at: Date.now(), answers }));
  } finally {
    await server.stop();
  }
}

async function recordFolder(): Promise<void> {
  await serve('folder', ['--data', 'data']);
  pack('folder.tar.gz', join(work, 'data'));
  writeFileSync(join(target, 'export.json'), ippool('export', '--db', 'data', '--format', 'json'));
  writeFileSync(join(target, 'export.csv'), ippool('export', '--db', 'data', '--format', 'csv'));
  writeFileSync(join(target, 'journal-export.json'), ippool('journal', 'export', 'data'));
  ippool('backup', join(target, 'backup.gz'), '--db', 'data');
}

async function recordNode(): Promise<void> {
  const [port = 0] = await freePorts(1);
  const ids = ['--node-id', '1', '--cluster-id', '1'];
  ippool('cluster', 'init', '--single-node', '--data-dir', 'node', ...ids, '--raft-addr', `127.0.0.1:${port}`);
  await serve('node', placeNode(join(work, 'node'), port));
  pack('node.tar.gz', join(work, 'node'));
}

async function recordPostgres(): Promise<void> {
  const postgres = await Postgres.start();
  try {
    await serve('postgres', ['--postgres', postgres.url, '--node-id', 'a']);
    zip('postgres.sql.gz', await postgres.run('pg_dump', ['--inserts', '--no-owner', '--schema=ippool']));
  } finally {
    await postgres.stop();
  }
}

mkdirSync(target);
try {
  await recordFolder();
  await recordNode();
  await recordPostgres();
} finally {
  rmSync(work, { recursive: true, force: true });
}
console.error(`Recorded ${target}`);
