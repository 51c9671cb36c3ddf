import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { runCli } from '../support/cli.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { shellBlocks } from '../support/page.ts';
import { startServer } from '../support/server.ts';

it('the five minutes of docs/concepts/proposals.md work as they are written', async (t) => {
  const server = await startServer({ args: ['--memory'] });
  t.after(() => server.kill('SIGKILL'));
  const lines = shellBlocks('docs/concepts/proposals.md', '## Five minutes').flat();
  const commands = lines.flatMap((line, at) => (line.startsWith('#') ? [] : [{ line, next: lines[at + 1] ?? '' }]));
  assert.ok(commands.length > 5);
  for (const { line, next } of commands) {
    const [command = '', comment = ''] = line.split(/ +# /);
    const shown = next.startsWith('# > ') ? next.slice(4) : '';
    const deadline = Date.now() + (comment === 'after a few seconds' ? LIMIT_MS : 0);
    for (;;) {
      const { code, stdout, stderr } = await runCli(command.split(' ').slice(1), {
        env: { IPPOOL_SERVER: server.url },
      });
      const output = (stdout + stderr).replaceAll(/\s+/g, ' ');
      assert.equal(code !== 0, shown.startsWith('cannot'), `${command}: ${output}`);
      if (output.includes(shown)) break;
      assert.ok(Date.now() < deadline, `${command} does not show "${shown}": ${output}`);
      await setTimeout(250);
    }
  }
});
