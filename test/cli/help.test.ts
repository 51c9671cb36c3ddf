import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { type Command, flagsOf } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { complete } from '../../src/cli/help/complete.ts';
import { groupedFlags } from '../../src/cli/help/flag-groups.ts';
import { canonicalArguments, parseLine } from '../../src/cli/parse/line.ts';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';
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

function helpOf({ words }: Command, ...flags: string[]): Promise<string> {
  return output('help', ...words.split(' '), ...flags);
}

/** Lets a shell split command lines into words, and returns the arguments of each call of ippool. Pipes and redirections are left out. */
function argumentsOf(lines: readonly string[]): string[][] {
  const script = [
    `ippool() { printf '%s\\t' "$@"; echo; }`,
    ...lines.map((line) => line.replace(/[ \\\n]+[|>] [^]*/, '')),
  ];
  const printed = execFileSync('sh', { input: script.join('\n'), encoding: 'utf8' });
  return printed
    .split('\t\n')
    .slice(0, -1)
    .map((line) => line.split('\t'));
}

describe('the table of commands', () => {
  it('command names are unique, and no command has the same short flag twice', () => {
    const names = COMMANDS.flatMap(({ words, aliases = [] }) => [words, ...aliases]);
    assert.deepEqual(names, [...new Set(names)]);
    for (const command of COMMANDS) {
      const flags = flagsOf(command).flatMap(({ name, alias, short }) => [name, alias ?? [], short ?? []].flat());
      assert.deepEqual(flags, [...new Set(flags)], command.words);
    }
  });

  it('a command\'s help lists at most 8 flags under "Options", and at most 12 under any other heading', () => {
    for (const command of VISIBLE) {
      for (const { title, flags } of groupedFlags(command)) {
        const advice = `${command.words} has ${flags.length} flags under "${title}": divide them with flagGroups`;
        assert.ok(flags.length <= (title === 'Options' ? 8 : 12), advice);
      }
    }
  });

  it("a command's help lists each of the command's flags under exactly one heading, and lists no flag that the command lacks", () => {
    for (const command of VISIBLE) {
      const names = flagsOf(command).map(({ name }) => name);
      const grouped = groupedFlags(command).flatMap(({ flags }) => flags.map(({ name }) => name));
      assert.deepEqual(grouped.sort(), names.sort(), command.words);
      for (const name of Object.values(command.flagGroups ?? {}).flat()) {
        assert.ok(names.includes(name), `${command.words} has no flag --${name}`);
      }
    }
  });

  it('every command with an operand or its own flags has an example', () => {
    const needsExample = (command: Command) =>
      command.operand !== undefined || groupedFlags(command)[0]?.title === 'Options';
    const without = VISIBLE.filter((command) => needsExample(command) && command.examples === undefined);
    assert.deepEqual(
      without.map(({ words }) => words),
      [],
    );
  });
});

describe('ippool help', () => {
  it('the main help page begins with a summary, usage, and an example, and fits into 50 lines of 80 columns', async () => {
    const text = await output('--help');
    const lines = text.trimEnd().split('\n');
    assert.ok(lines.length <= 50, `${lines.length} lines`);
    assert.deepEqual(
      lines.filter(({ length }) => length > 80),
      [],
    );
    const [about = '', usage = '', example = '', common = ''] = text.split('\n\n');
    assert.match(about, /^ +ippool gives every VM its own IP address/);
    const flags = SERVE_SETTINGS.filter(({ name }) => ['network', 'gateway', 'port'].includes(name));
    const rows = flags.map(({ short, name, fallback = '' }) => `\n {4}-${short}, --${name} .*${fallback}\\)`);
    assert.match(usage, new RegExp(`^ +Usage.*${rows.join('')}$`));
    assert.match(example, /^ +Example\n +\$ ippool --network \S+ --gateway \S+ --port \d+$/);
    assert.match(common, /^ +Common commands\n {4}allocate /);
    assert.equal(await output('help'), text);
    assert.equal(await output('--json', '-h'), text);
  });

  it('the main help page names a dozen further commands, and only commands that exist', async () => {
    const [described = '', others = ''] = (await output('--help')).split('Other commands');
    const topics = others.match(/(?<=^ {4}[A-Z]\w+ +)\S.*/gm) ?? [];
    const named = [...(described.match(/(?<=^ {4})[a-z]+/gm) ?? []), ...topics.flatMap((line) => line.split(', '))];
    const nouns = new Set(VISIBLE.map(({ words }) => words.split(' ')[0]));
    for (const noun of named) assert.ok(nouns.delete(noun), noun);
    assert.equal(topics.join(', ').split(', ').length, 12);
    assert.match(others, /ippool help --all lists them all/);
  });

  it('the main help page says that reconcile finds leaked addresses, and that setup supports libvirt, Proxmox, and servers', async () => {
    const text = await output('--help');
    assert.match(text, /^ {4}reconcile +Find .*leaked addresses/m);
    assert.match(text, /^ {4}setup +.*libvirt.*Proxmox.*server/m);
  });

  it('help --all lists every command', async () => {
    const text = await output('help', '--all');
    for (const { words, help } of VISIBLE) assert.match(text, new RegExp(`^ {4}${words} +${help.slice(0, 20)}`, 'm'));
    const indents = text.split('\n').flatMap((line) => /^ {4}[a-z-]+(?: [a-z-]+)? {2,}/.exec(line)?.[0].length ?? []);
    assert.deepEqual([indents.length > VISIBLE.length, new Set(indents).size], [true, 1]);
    assert.equal(await output('--help', '--all'), text);
  });

  it('help for a command group, such as "help network", lists the commands of that group', async () => {
    const text = await output('help', 'network');
    const commands = text.split('\n').filter((line) => /^ {4}[a-z]/.test(line));
    assert.equal(commands.length, COMMANDS.filter(({ words }) => words.startsWith('network ')).length);
    assert.equal(await output('network', '--help'), text);
  });

  it('"ippool help allocation" includes the alias "allocation list" among the subcommands', async () => {
    assert.match(await output('help', 'allocation'), /^ {4}allocation list +List allocations\b/m);
  });

  it('"plan --help" describes the plan command itself, and also lists subcommands such as plan apply', async () => {
    assert.match(await output('plan', '--help'), /ippool plan <file>[^]* --save [^]*\n {4}plan apply /);
  });

  it('help describes a command under each of its names, also after global flags', async () => {
    const text = await output('help', 'allocation', 'show');
    assert.match(text, /^ {2}Usage: ippool allocation show <ip> \[options\]\n {2}Also called: .*\bget\b/m);
    for (const line of ['get -h', 'help get', '--json --server x get --help', 'allocation --db x get -h']) {
      assert.equal(await output(...line.split(' ')), text, line);
    }
  });

  it('help refuses an unknown command in one line', async () => {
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

describe('the help of every command', () => {
  it("every command's help fits into 50 lines of 80 columns", async () => {
    for (const command of VISIBLE) {
      const lines = (await helpOf(command)).trimEnd().split('\n');
      assert.ok(lines.length <= 50, `${command.words}: ${lines.length} lines`);
      assert.deepEqual(
        lines.filter(({ length }) => length > 80),
        [],
      );
    }
  });

  it("every command's help begins with the examples and the usual options", async () => {
    for (const command of VISIBLE.filter(({ flagGroups }) => flagGroups !== undefined)) {
      const titles = (await helpOf(command)).match(/(?<=\n\n {2})\w+/g);
      assert.deepEqual(titles?.slice(0, 3), ['Usage', 'Examples', 'Options'], command.words);
    }
  });

  it("every command's help has one line on connection options, and says where they are described", async () => {
    for (const command of VISIBLE.filter(({ isLocal }) => isLocal !== true)) {
      const text = await helpOf(command);
      assert.match(text, /^ {4}Connection +--server --db --cacert --cert --key --token --actor$/m);
      assert.ok(text.includes(`see ippool ${command.words} --help --all`), command.words);
    }
  });

  it('every flag of a command appears in its --help, its --help --all, the man page, and shell completion', async () => {
    const manual = (await ippool(['man'])).stdout.replaceAll('\\-', '-');
    const sections = manual.split(/^\.S[SH] /m);
    const common = sections.find((section) => section.startsWith('OPTIONS\n'));
    for (const [index, command] of VISIBLE.entries()) {
      const named = (await helpOf(command)).replace(/ {2}Examples\n[^]*?\n\n/, '').split(/[\s,/]+/);
      const all = (await helpOf(command, '--all')).replaceAll(/\s+/g, ' ');
      const section = sections.filter((text) => text.startsWith('ippool '))[index];
      const completions = complete([...command.words.split(' '), '--'], COMMANDS);
      for (const { name, short, help } of flagsOf(command)) {
        const found = {
          named: named.includes(`--${name}`) && (short === undefined || named.includes(`-${short}`)),
          all: all.includes(` --${name} ${help.replaceAll(/\s+/g, ' ')}`),
          manual: `${section}${command.isLocal ? '' : common}`.includes(`\\fB--${name}\\fR`),
          completion: [completions].flat().some((each) => each.text === `--${name}` && each.help === help),
        };
        assert.ok(Object.values(found).every(Boolean), `${command.words} --${name}: ${JSON.stringify(found)}`);
      }
    }
  });

  it('the examples in help work as printed, even in a narrow terminal', async () => {
    const printed: string[] = [];
    for (const { words } of VISIBLE) {
      const { stdout } = await ippool(['help', ...words.split(' ')], { columns: 40 });
      const [section = ''] = /(?<=^ {2}Examples\n)(?: {4}.*\n)+/m.exec(stdout) ?? [];
      printed.push(
        ...section
          .trimEnd()
          .split(/\n? {4}\$ /)
          .slice(1),
      );
    }
    const calls = argumentsOf(VISIBLE.flatMap(({ examples = [] }) => examples.map((example) => `ippool ${example}`)));
    assert.ok(calls.length > VISIBLE.length);
    assert.deepEqual(argumentsOf(printed), calls);
    for (const call of calls) {
      const line = parseLine(call, COMMANDS);
      assert.doesNotThrow(() => canonicalArguments(line, line.command ?? assert.fail('no command')), call.join(' '));
    }
  });

  it('every command accepts --help --all, but refuses another unknown flag after --help', async () => {
    for (const command of VISIBLE) {
      assert.equal(await output(...command.words.split(' '), '--help', '--all'), await helpOf(command, '--all'));
    }
    for (const line of ['allocate --help --every', 'version --all']) {
      const { code, stderr } = await ippool(line.split(' '));
      assert.deepEqual([code, /Unknown flag/.test(stderr)], [2, true], line);
    }
  });
});
