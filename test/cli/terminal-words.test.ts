// A terminal gets clearer words than a pipe, whose output scripts rely on.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, server, output, json } = served();
const atTerminal = async (...args: string[]) =>
  (await ippool(args, { columns: 80, env: { IPPOOL_SERVER: server.url } })).stdout;

describe('ippool address', () => {
  it('ippool address calls a former gateway\'s address "retired" in a terminal, but "excluded" in a pipe and in JSON', async () => {
    await output('network', 'add', '10.51.0.0/24', '--name', 'lan', '--gateway', 'first');
    await output('allocate', '-n', 'lan', '--vm', 'older');
    await output('network', 'update', 'lan', '--gateway', '10.51.0.254');
    assert.match(await atTerminal('address', '10.51.0.1'), /^10\.51\.0\.1 is retired:/);
    for (const ip of ['10.51.0.0', '10.51.0.254']) assert.match(await atTerminal('address', ip), / is excluded:/);
    assert.match(await output('address', '10.51.0.1'), /^10\.51\.0\.1 is excluded:/);
    assert.equal(JSON.parse(await atTerminal('address', '10.51.0.1', '--json')).state, 'excluded');
  });
});

describe('ippool backup and restore', () => {
  it('"ippool backup" and "restore" abbreviate checksums and mention sticky addresses only if their output goes to a terminal', async () => {
    await output('allocate', '-n', 'default', '--vm', 'gone');
    await output('vm', 'delete', 'gone');
    const file = join(dir, 'words.gz');
    const { allocationsSum, othersSum } = await json<{ allocationsSum: string; othersSum: string }>('backup', file);
    const short = `  Checksums:   ${allocationsSum.slice(0, 12)} (allocations), ${othersSum.slice(0, 12)} (everything else)\n`;
    for (const args of [
      ['backup', file],
      ['restore', file, '--dry-run'],
    ]) {
      const shown = await atTerminal(...args);
      const piped = await output(...args);
      assert.ok(shown.includes(short) && !shown.includes('Checksum:'), shown);
      assert.match(shown, / and 1 cooling or sticky address\n/);
      assert.match(piped, / and 1 cooling address\n/);
      assert.match(
        piped,
        new RegExp(`  Checksum:    ${othersSum}\n  Allocations: \\d\n  Checksum:    ${allocationsSum}\n`),
      );
    }
  });

  it('"ippool restore" says what to do first, unless it only checks the backup', async () => {
    const file = join(dir, 'first.gz');
    await output('backup', file);
    const advice = /^Hint: new VMs in .+ wait for ippool resume/m;
    assert.match(await output('restore', file, '--data', join(dir, 'first')), advice);
    assert.doesNotMatch(await output('restore', file, '--dry-run'), advice);
  });

  it('"ippool backup" and "restore" accept --data as the flag for the data folder, as "ippool serve" does', async () => {
    await output('allocate', '-n', 'default', '--vm', 'kept');
    const file = join(dir, 'data.gz');
    const folder = join(dir, 'restored');
    await output('backup', file);
    await output('restore', file, '--data', folder);
    assert.match(await output('vm', 'list', '--data', folder), /^kept /m);
    await output('backup', file, '--data', folder);
    const { code, stderr } = await ippool(['list', '--db', folder, '--data', folder]);
    assert.deepEqual([code, stderr], [2, 'ippool: --db was given more than once; --data means the same\n']);
  });
});
