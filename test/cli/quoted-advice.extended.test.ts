// People paste the commands that ippool advises, so a shell must expand nothing in them.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { served } from './served.ts';

const { run, output } = served();

const NAME = '$(touch${IFS}X)';
const ID = 'web{1..3}';
const HOST = '`id`';
/** These commands read files, or wait. */
const SKIPPED = ['observe', 'import', 'account import', 'plan', 'export'];

/** Returns the advised commands in a text that have one of the texts above outside single quotes. */
function unquotedIn(text: string): string[] {
  const commands = text.match(/\bippool [a-z][a-z-]* .*?(?=[.:,;] |$)/gm) ?? [];
  return commands.filter((line) => [NAME, ID, HOST].some((each) => line.replaceAll(/'[^']*'/g, '').includes(each)));
}

it('the commands that errors and warnings advise quote the names, IDs, and hosts that users have chosen', async () => {
  await output('network', 'add', '10.60.0.0/24', '--vrf', 'blue', '--name', 'blue');
  await output('allocate', '--vm', ID, '--hostname', NAME, '--host', HOST);
  await output('allocate', '--vm', ID, '--nic', 'eth1', '--host', HOST, '-n', 'blue');
  const commands = COMMANDS.filter(
    ({ group, words }) => ['Addresses', 'Networks', 'Discovery'].includes(group) && !SKIPPED.includes(words),
  );
  const found = new Set<string>();
  for (const text of [NAME, `${NAME}-unknown`, HOST, ID]) {
    for (const { words, flags } of commands) {
      const named = flags.filter(({ name }) => ['vm', 'host', 'actor'].includes(name));
      for (const args of [[text], ...named.map(({ name }) => [`--${name}`, text])]) {
        const { stdout, stderr } = await run(...words.split(' '), ...args);
        for (const line of unquotedIn(stdout + stderr)) found.add(`${words}: ${line}`);
      }
    }
  }
  assert.deepEqual([...found], []);
});
