import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../../../support/programs/tools.ts';
import { leaveStale } from './stale-sockets.ts';

const RACER = fileURLToPath(new URL('socket-race.ts', import.meta.url));

/** Everything that a server sends to a new connection. */
async function textFrom(path: string): Promise<string> {
  let text = '';
  for await (const chunk of connect(path).setEncoding('utf8')) text += chunk as string;
  return text;
}

describe('http.bindSocket', () => {
  it(
    'the server refuses to listen on a stale Unix socket file that another user owns, and leaves the file in place',
    { skip: process.getuid?.() !== 0 },
    (t) => {
      const shared = mkdtempSync(join(tmpdir(), 'ippool-socket-'));
      t.after(() => rmSync(shared, { recursive: true }));
      chmodSync(shared, 0o1777);
      const path = join(shared, 'a');
      leaveStale(path);
      chmodSync(path, 0o777);
      const script = `import { createServer } from 'node:net';
import { bindSocket } from '${new URL('../../../../src/server/http/server/socket.ts', import.meta.url).href}';
process.setuid(65534);
await bindSocket(createServer().unref(), process.argv[1]).catch(({ code, message }) => console.log(code, message));`;
      const { stdout } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script, path]);
      assert.match(String(stdout), /^listen_failed .*may not replace the stale socket/);
      assert.equal(statSync(path).uid, 0);
    },
  );

  // Slow system calls, so that the processes meet between any two of them.
  const calls = 'rename,link,unlink,bind,listen';
  const slowly = `-D -f -qq -o /dev/null -e trace=${calls} -e inject=${calls}:delay_exit=10000`.split(' ');
  const skip = missingTools({ strace: 'strace' });

  it('when processes race to replace a stale socket file, exactly one ends up listening', { skip }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-socket-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const paths = Array.from({ length: 20 }, (_, index) => join(folder, `many-${index}`));
    leaveStale(...paths);
    const racers = Array.from({ length: 4 }, () =>
      spawn('strace', [...slowly, process.execPath, '--import', 'tsx', RACER], { stdio: ['pipe', 'pipe', 'inherit'] }),
    );
    t.after(() => racers.forEach((racer) => racer.kill('SIGKILL')));
    const outputs = racers.map(({ stdout }) => createInterface(stdout)[Symbol.asyncIterator]());
    const nextLines = () => Promise.all(outputs.map(async (lines) => String((await lines.next()).value)));
    assert.deepEqual(await nextLines(), Array(racers.length).fill('ready'));
    for (const path of paths) {
      for (const { stdin } of racers) stdin.write(`${path}\n`);
      const outcomes = await nextLines();
      const winners = racers.filter((_, at) => outcomes[at] === 'listening').map(({ pid }) => String(pid));
      assert.deepEqual(winners, [await textFrom(path)], path);
    }
  });
});
