import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flagsOf } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { ippool } from './in-process.ts';

/** Columns of a line of help. */
const WIDTH = 120;
const VISIBLE = COMMANDS.filter(({ isHidden }) => isHidden !== true);

async function output(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await ippool(args);
  assert.deepEqual([code, stderr], [0, ''], args.join(' '));
  assert.ok(Math.max(...stdout.split('\n').map((line) => line.length)) <= WIDTH, args.join(' '));
  return stdout;
}

describe('the table of commands', () => {
  it('has each name once, and no short flag twice in a command', () => {
    const names = COMMANDS.flatMap(({ words, aliases = [] }) => [words, ...aliases]);
    assert.deepEqual(names, [...new Set(names)]);
    for (const command of COMMANDS) {
      const flags = flagsOf(command).flatMap(({ name, alias, short }) => [name, alias ?? [], short ?? []].flat());
      assert.deepEqual(flags, [...new Set(flags)], command.words);
    }
  });
});

describe('ippool help', () => {
  it('lists every command', async () => {
    const text = await output('help');
    for (const { words, help } of VISIBLE) assert.match(text, new RegExp(`^ {4}${words} +${help.slice(0, 20)}`, 'm'));
    const indents = text.split('\n').flatMap((line) => /^ {4}[a-z-]+(?: [a-z-]+)? {2,}/.exec(line)?.[0].length ?? []);
    assert.deepEqual([indents.length > VISIBLE.length, new Set(indents).size], [true, 1]);
    assert.equal(await output('--help'), text);
    assert.equal(await output('--json', '-h'), text);
  });

  it('lists the commands of a noun', async () => {
    const text = await output('help', 'network');
    const commands = text.split('\n').filter((line) => /^ {4}[a-z]/.test(line));
    assert.equal(commands.length, COMMANDS.filter(({ words }) => words.startsWith('network ')).length);
    assert.equal(await output('network', '--help'), text);
  });

  it('describes a command under each of its names, also after global flags', async () => {
    const text = await output('help', 'allocation', 'show');
    assert.match(text, /^ {4}\$ ippool allocation show <ip> \[options\]$/m);
    for (const line of ['get -h', 'help get', '--json --server x get --help', 'allocation --db x get -h']) {
      assert.equal(await output(...line.split(' ')), text, line);
    }
  });

  it('refuses an unknown command in one line', async () => {
    for (const line of ['help alocate', 'alocate --help']) {
      const { code, stdout, stderr } = await ippool(line.split(' '));
      assert.deepEqual(
        [code, stdout, stderr],
        [2, '', 'ippool: Unknown command alocate. Did you mean allocate?\n'],
        line,
      );
    }
  });
});
