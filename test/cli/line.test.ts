import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../src/cli/command.ts';
import { canonicalArguments, parseLine } from '../../src/cli/parse/line.ts';

const run = () => Promise.resolve(0);
const COMMANDS: readonly Command[] = [
  { words: 'serve', group: 'Service', help: '', flags: [{ name: 'memory', kind: 'switch', help: '' }], run },
  {
    words: 'list',
    aliases: ['ls'],
    group: 'Addresses',
    help: '',
    flags: [{ name: 'follow', short: 'f', kind: 'switch', help: '' }],
    run,
  },
  {
    words: 'network add',
    aliases: ['network create'],
    group: 'Networks',
    operand: '<cidr>',
    help: '',
    flags: [
      { name: 'count', short: 'k', kind: 'text', help: '' },
      { name: 'network', short: 'n', alias: 'network-id', kind: 'text', help: '' },
      { name: 'description', short: 'd', kind: 'text', allowsEmpty: true, help: '' },
      { name: 'quiet', short: 'q', kind: 'switch', help: '' },
      { name: 'all', short: 'a', kind: 'switch', help: '' },
    ],
    run,
  },
  {
    words: 'release',
    group: 'Addresses',
    operand: '[ip]...',
    help: '',
    flags: [{ name: 'format', short: 'f', kind: 'text', help: '' }],
    run,
  },
];

describe('parseLine', () => {
  const lines: readonly [line: string, command: string | undefined, operands: string][] = [
    ['list -n x', 'list', ''],
    ['ls', 'list', ''],
    ['--db DIR network add 10.0.0.0/8 -d text', 'network add', '10.0.0.0/8'],
    ['--db=DIR network --json create x', 'network add', 'x'],
    ['--json list', 'list', ''],
    ['--db list list', 'list', ''],
    ['list network', 'list', 'network'],
    ['--no-drain list', 'list', ''],
    ['--help list', 'list', ''],
    ['--sever URL list', 'list', ''],
    ['-q network add x', 'network add', 'x'],
    ['-qa network add x', 'network add', 'x'],
    ['-k3 network add x', 'network add', 'x'],
    ['-k -1 network add x', 'network add', 'x'],
    ['-q x network add', 'network add', 'x'],
    ['-f list', 'list', ''],
    ['-f csv release', 'release', ''],
    ['release list', 'release', 'list'],
    ['netwrok release x', undefined, 'netwrok release x'],
    ['--port 0 --memory', undefined, ''],
    ['--data list', undefined, ''],
    ['network', undefined, 'network'],
    ['-- list', undefined, 'list'],
    ['', undefined, ''],
  ];
  for (const [line, command, operands] of lines) {
    it(`parseLine splits the command line "${line}" into the expected command and operands`, () => {
      const parsed = parseLine(line === '' ? [] : line.split(' '), COMMANDS, COMMANDS[0]);
      assert.deepEqual([parsed.command?.words, parsed.operands.join(' ')], [command, operands]);
    });
  }
});

const normalize = (args: readonly string[], command: Command) =>
  canonicalArguments(parseLine([...command.words.split(' '), ...args], COMMANDS), command);

describe('canonicalArguments', () => {
  const add = COMMANDS[2]!;
  const lines: readonly [line: string, normal: string][] = [
    ['x -k 3', '--count=3 -- x'],
    ['-k3 x', '--count=3 -- x'],
    ['-k=3 x', '--count=3 -- x'],
    ['--count -1 x', '--count=-1 -- x'],
    ['-qak 3 x', '--quiet --all --count=3 -- x'],
    ['-q x', '--quiet -- x'],
    ['--quiet=false x', '--no-quiet -- x'],
    ['--no-quiet x', '--no-quiet -- x'],
    ['--network-id=a x', '--network=a -- x'],
    ['--server a=b x', '--server=a=b -- x'],
    ['-', '-- -'],
    ['-- -q', '-- -q'],
    ['-h', '--'],
  ];
  for (const [line, normal] of lines) {
    it(`the argument parser rewrites "${line}" in canonical form, with long flags first and operands after --`, () =>
      assert.equal(normalize(line.split(' '), add).join(' '), normal));
  }

  it('the argument parser keeps an empty value for a flag such as --description, but refuses it for --network', () => {
    assert.deepEqual(normalize(['x', '-d', ''], add), ['--description=', '--', 'x']);
    assert.throws(() => normalize(['x', '--network', ''], add), /--network has an empty value/);
    assert.throws(() => normalize(['x', '--network='], add), /--network has an empty value/);
    assert.throws(() => normalize(['x', '-n='], add), /--network has an empty value/);
    assert.throws(() => normalize([''], add), /ippool network add got an empty argument/);
  });

  const refused: readonly [line: string, message: RegExp][] = [
    ['x --cuont 3', /Unknown flag --cuont. Did you mean --count\?/],
    ['x --colour red', /Unknown flag --colour: see ippool network add --help/],
    ['x -z', /Unknown flag -z/],
    ['x -k', /--count needs a value/],
    ['x -k --quiet', /--count needs a value/],
    ['x --no-count', /--count needs a value/],
    ['x --quiet=maybe', /--quiet is a switch/],
    ['x y', /Unexpected argument y/],
    ['', /ippool network add needs <cidr>/],
  ];
  for (const [line, message] of refused) {
    it(`the argument parser refuses these arguments of network add with a usage error: ${line || 'an empty line'}`, () => {
      assert.throws(() => normalize(line === '' ? [] : line.split(' '), add), { code: 'usage', message });
    });
  }

  it('the argument parser accepts several operands for a command that takes a list of them', () => {
    assert.deepEqual(normalize(['a', 'b', 'c'], COMMANDS[3]!), ['--', 'a', 'b', 'c']);
  });
});
