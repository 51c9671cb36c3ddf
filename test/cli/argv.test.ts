import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { normalize } from '../../src/cli/parse/argv.ts';
import type { Command } from '../../src/cli/command.ts';
import { findCommand } from '../../src/cli/parse/find-command.ts';

const run = () => Promise.resolve(0);
const COMMANDS: readonly Command[] = [
  { words: 'serve', group: 'Service', help: '', flags: [{ name: 'memory', kind: 'switch', help: '' }], run },
  { words: 'list', aliases: ['ls'], group: 'Addresses', help: '', flags: [], run },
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
  { words: 'release', group: 'Addresses', operand: '[ip]...', help: '', flags: [], run },
];

describe('findCommand', () => {
  const lines: readonly [line: string, command: string | undefined, rest: string][] = [
    ['list -n x', 'list', '-n x'],
    ['ls', 'list', ''],
    ['--db DIR network add 10.0.0.0/8 -d text', 'network add', '--db DIR 10.0.0.0/8 -d text'],
    ['--db=DIR network --json create x', 'network add', '--db=DIR --json x'],
    ['--json list', 'list', '--json'],
    ['--db list list', 'list', '--db list'],
    ['list network', 'list', 'network'],
    ['--no-drain list', 'list', '--no-drain'],
    ['--help list', 'list', '--help'],
    ['--port 0 --memory', undefined, '--port 0 --memory'],
    ['network', undefined, 'network'],
    ['-- list', undefined, '-- list'],
    ['', undefined, ''],
  ];
  for (const [line, command, rest] of lines) {
    it(line || 'an empty line', () => {
      const found = findCommand(line === '' ? [] : line.split(' '), COMMANDS);
      assert.deepEqual([found.command?.words, found.rest.join(' ')], [command, rest]);
    });
  }
});

describe('normalize', () => {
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
    ['-h', '--help --'],
  ];
  for (const [line, normal] of lines) {
    it(line, () => assert.equal(normalize(line.split(' '), add).join(' '), normal));
  }

  it('keeps an empty value only where it has a meaning', () => {
    assert.deepEqual(normalize(['x', '-d', ''], add), ['--description=', '--', 'x']);
    assert.throws(() => normalize(['x', '--network', ''], add), /--network has an empty value/);
    assert.throws(() => normalize(['x', '--network='], add), /--network has an empty value/);
    assert.throws(() => normalize(['x', '-n='], add), /--network has an empty value/);
    assert.throws(() => normalize([''], add), /ippool network add got an empty word/);
  });

  const refused: readonly [line: string, message: RegExp][] = [
    ['x --cuont 3', /Unknown flag --cuont. Did you mean --count\?/],
    ['x --colour red', /Unknown flag --colour: see ippool network add --help/],
    ['x -z', /Unknown flag -z/],
    ['x -k', /--count needs a value/],
    ['x -k --quiet', /--count needs a value/],
    ['x --no-count', /--count needs a value/],
    ['x --quiet=maybe', /--quiet is a switch/],
    ['x y', /Unexpected word y/],
    ['', /ippool network add needs <cidr>/],
  ];
  for (const [line, message] of refused) {
    it(`refuses ${line || 'an empty line'}`, () => {
      assert.throws(() => normalize(line === '' ? [] : line.split(' '), add), { code: 'usage', message });
    });
  }

  it('accepts any number of operands where the command does', () => {
    assert.deepEqual(normalize(['a', 'b', 'c'], COMMANDS[3]!), ['--', 'a', 'b', 'c']);
  });
});
