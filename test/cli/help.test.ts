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
  it('says what ippool is and lists the common commands first, in 50 lines of 80 columns', async () => {
    const text = await output('--help');
    const lines = text.trimEnd().split('\n');
    assert.ok(lines.length <= 50, `${lines.length} lines`);
    assert.deepEqual(
      lines.filter(({ length }) => length > 80),
      [],
    );
    assert.match(text, /^ +ippool gives every VM its own IP address[^]*?\n {4}serve .*\n {4}status .*\n {4}allocate /);
    assert.equal(await output('help'), text);
    assert.equal(await output('--json', '-h'), text);
  });

  it('names every noun and verb on that page, and no others', async () => {
    const [described = '', others = ''] = (await output('--help')).split(/Other commands|More help/);
    const named = [...(described.match(/(?<=^ {4})[a-z]+/gm) ?? []), ...others.trim().split(/,\s+/)];
    assert.deepEqual(named.sort(), [...new Set(VISIBLE.map(({ words }) => words.split(' ')[0]))].sort());
  });

  it('lists every command with --all', async () => {
    const text = await output('help', '--all');
    for (const { words, help } of VISIBLE) assert.match(text, new RegExp(`^ {4}${words} +${help.slice(0, 20)}`, 'm'));
    const indents = text.split('\n').flatMap((line) => /^ {4}[a-z-]+(?: [a-z-]+)? {2,}/.exec(line)?.[0].length ?? []);
    assert.deepEqual([indents.length > VISIBLE.length, new Set(indents).size], [true, 1]);
    assert.equal(await output('--help', '--all'), text);
  });

  it('lists the commands of a noun', async () => {
    const text = await output('help', 'network');
    const commands = text.split('\n').filter((line) => /^ {4}[a-z]/.test(line));
    assert.equal(commands.length, COMMANDS.filter(({ words }) => words.startsWith('network ')).length);
    assert.equal(await output('network', '--help'), text);
  });

  it('lists the commands that have the noun only as an alias', async () => {
    assert.match(await output('help', 'allocation'), /^ {4}allocation list +List allocations$/m);
  });

  it('describes a command that is also a noun, and lists the commands of that noun', async () => {
    assert.match(await output('plan', '--help'), /ippool plan <file>[^]* --save [^]*\n {4}plan apply /);
  });

  it('fits the help of every command into 120 columns', async () => {
    for (const { words } of VISIBLE) await output('help', ...words.split(' '));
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
