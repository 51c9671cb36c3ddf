// Reads every string in src/ and config/, and compares the commands and flags that it advises with those of the command line. Advice that can
// release, move, or delete must also have a test that follows it.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { before, describe, it } from 'node:test';
import ts from 'typescript';
import { messageOf } from '../../src/cli/advice/advice.ts';
import { type Command, flagsOf } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { commandNamed, nounOf } from '../../src/cli/parse/command-names.ts';
import { canonicalArguments, type ParsedLine, parseLine } from '../../src/cli/parse/line.ts';
import type { ApiError } from '../../src/client/errors.ts';
import { NOT_FOLLOWED, TESTED_ELSEWHERE } from './remedies/elsewhere.ts';
import { SITUATIONS } from './remedies/situations.ts';

const SOURCE = new URL('../../src/', import.meta.url);
const CONFIG = '../config/';
/** Stands for an expression in a template. */
const VALUE = 'VALUE';
/** A command line, up to the end of its clause. */
const OURS = /(?<![\w/.-])ippool ([a-z].*?)(?=[,;:.] |[)`"\n]| \(| (?:and|or|with|without|then|\||&&) |\.?$)/gm;
/** The command lines of other programs, and the flags that messages advise for Node and dnsmasq. */
const FOREIGN =
  /\b(?:virsh|qm|pct|npm|systemctl|journalctl|semanage|firewall-cmd|az|curl|hook-host\.sh) [^,;\n]*|--live --config|--(?:max-old-space-size|conf-file|interface|take-over|keep(?!-))\b/g;
/** Files whose strings are input for other programs. */
const NOT_MESSAGES =
  /^(?:.*\/(?:agent|linux|provider)\/libvirt\/|cli\/help\/completion|cli\/setup\/(?:dnsmasq|systemd|libvirt\/libvirtd)\.ts)/;

/** The commands that print the messages of shared code. Each of them must have every flag that such a message advises by itself. */
const PRINTED_BY: readonly (readonly [files: RegExp, commands: readonly string[]])[] = [
  [/^core\/pool\//, ['serve', 'network add', 'import']],
  [/^core\/store\/journal\//, ['serve', 'list']],
  [/^(?:config(?!\/cluster-file)|core\/store|server\/(?:wiring|http\/server|oidc|webhooks))\//, ['serve']],
  [/^features\/(?:hypervisors\/site-dns|cluster\/(?:log|etcd|postgres|etcd-member))\//, ['serve']],
  [/^importer\/checks\/reservations/, ['import']],
  [/^(?:importer|base\/input)\//, ['import', 'allocate']],
  [/^cli\/setup\/server\/(?:join|node|restore)\//, ['setup server']],
  [/^cli\/setup\/proxmox\//, ['setup proxmox']],
  [/^cli\/setup\/libvirt\//, ['setup libvirt']],
  [/^cli\/setup\//, ['setup libvirt', 'setup proxmox']],
  [/^cli\/backup\//, ['backup']],
  [/^features\/hypervisors\/vms\/moves/, ['vm move']],
  [/^features\/hypervisors\/vms\/(?:draft|nic-edits|replacer)/, ['vm set']],
];

/**
 * The commands that can release, move, or delete something in the service. Those that act on their own machine, such as
 * `setup --undo` and `force`, are followed by the tests of real hosts.
 */
const DESTRUCTIVE =
  /^(?:release|vm set (?!\S+ --aliases)|reconcile .*--apply|\S+ (?:delete|remove|move|revoke|claim|renew|declare-dead|replace|decommission|abort|repair)\b)/;
/** test/cli/problems.extended.test.ts follows the advice of `status`. The console prints commands only as equivalents of its dialogs. */
const NOT_ADVICE = /^(?:client\/attention|web\/)/;

/** Returns the line that a call of `command` or `commandLine` builds, without the arguments that it spreads. */
function builtLineOf({ expression, arguments: [name, ...args] }: ts.CallExpression): string[] {
  if (
    !ts.isIdentifier(expression) ||
    !/^command(?:Line)?$/.test(expression.text) ||
    !name ||
    !ts.isStringLiteral(name)
  ) {
    return [];
  }
  const words = args.flatMap((each) => (ts.isSpreadElement(each) ? [] : ts.isStringLiteral(each) ? each.text : VALUE));
  return [['ippool', name.text, ...words].join(' ')];
}

/** The names of the destructive commands that a text advises. A name without arguments is only a mention. */
function destructiveIn(text: string): string[] {
  return [...text.matchAll(OURS)].flatMap(([, line = '']) => {
    const { command, tokens } = parseLine(line.split(/ +/), COMMANDS);
    if (!command || tokens.length === 0 || line.includes('--dry-run')) return [];
    return DESTRUCTIVE.test(line) || DESTRUCTIVE.test(command.words) ? command.words : [];
  });
}

function stringsIn(file: string): string[] {
  const source = readFileSync(new URL(file, SOURCE), 'utf8');
  if (file.startsWith(CONFIG)) {
    return (
      source
        .replaceAll(/^\s*#.*/gm, '')
        .replaceAll(/\$\w+|\$\{\w+\}|\{\{.*?\}\}/g, VALUE)
        .match(/ippool [a-z].*/g) ?? []
    );
  }
  if (!/ippool [a-z]|--[a-z]|command(?:Line)?\(/.test(source)) return [];
  const texts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node) || ts.isJsxText(node)) texts.push(node.text);
    if (ts.isTemplateExpression(node)) {
      texts.push([node.head.text, ...node.templateSpans.map(({ literal }) => literal.text)].join(VALUE));
    }
    if (ts.isCallExpression(node)) texts.push(...builtLineOf(node));
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, source, ts.ScriptTarget.Latest));
  return texts;
}

/** The command lines in a text that ippool would refuse. */
function invalidLinesIn(text: string): string[] {
  return [...text.matchAll(OURS)].flatMap(({ 0: line, 1: args = '', index }) => {
    const words = args.replaceAll(/(?<=--[a-z-]+)(?:VALUE)+/g, '').split(/ +/);
    const parsed = parseLine(words, COMMANDS);
    if (parsed.command) return isAccepted(parsed, parsed.command) ? [] : line;
    // Most sentences that begin with "ippool" are prose.
    const [noun = '', verb = VALUE] = words;
    if (noun === 'setup') return []; // It stands for the setup of either hypervisor.
    if (isNoun(noun)) return verb.includes(VALUE) || verb.startsWith('-') ? [] : line;
    return /\b(?:[Rr]un|[Ss]ee):? $/.test(text.slice(0, index)) && noun !== 'as' ? line : [];
  });
}

/** Asks the real parser. Surplus operands are the rest of the sentence, and a line without flags may only mention its command. */
function isAccepted(line: ParsedLine, command: Command): boolean {
  const tokens = line.tokens.filter((token) => token.kind !== 'unknown' || !token.name.includes(VALUE));
  if (tokens.every(({ kind }) => kind === 'operand')) return true;
  const operands = line.operands.slice(0, command.operand?.split(' ').length ?? 0);
  try {
    canonicalArguments({ ...line, tokens, operands }, command);
    return true;
  } catch {
    return false;
  }
}

function isNoun(word: string): boolean {
  return COMMANDS.some(({ words }) => nounOf(words) === word);
}

/** The flags in a text that are not part of a command line. */
function loneFlagsIn(text: string): string[] {
  const rest = text
    .replaceAll(OURS, (line, args: string) => (isNoun(nounOf(args)) ? '' : line))
    .replaceAll(FOREIGN, '');
  return rest.match(/(?<=(?:^|\s)\(|\S )--[a-z][a-z\d-]*(?![\w-])/g) ?? [];
}

function accepts(command: Command, flag: string): boolean {
  return (
    flag === '--help' || flagsOf(command).some(({ name, alias }) => [name, alias, `no-${name}`].includes(flag.slice(2)))
  );
}

describe('the advice in messages', () => {
  let strings: { file: string; text: string }[];
  before(() => {
    const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).filter((file) => /\.tsx?$/.test(file));
    const scripts = readdirSync(new URL(CONFIG, SOURCE), { recursive: true, encoding: 'utf8' }).filter((file) =>
      /\.(?:sh|yaml|txt)$|^cni\//.test(file),
    );
    strings = [...files, ...scripts.map((file) => CONFIG + file)].flatMap((file) =>
      stringsIn(file).map((text) => ({ file, text })),
    );
  });

  it('the test helper that checks suggested commands in error messages detects invalid commands, destructive commands, and stray flags', () => {
    for (const line of [
      'ippool serve --gateway-on-link',
      'ippool network grow a',
      'ippool mend',
      'ippool list --vm',
      'ippool why --json',
    ]) {
      assert.deepEqual(invalidLinesIn(`It failed: run ${line}, or wait`), [line]);
    }
    assert.deepEqual(
      destructiveIn('Run ippool vm rm a && ippool why a, or ippool vm move a --dry-run; see ippool release'),
      ['vm delete'],
    );
    assert.deepEqual(loneFlagsIn('Run ippool list --all, or add --force (--really)'), ['--force', '--really']);
  });

  it("every command and flag that ippool's messages suggest really exists", () => {
    assert.deepEqual(
      strings.flatMap(({ file, text }) => invalidLinesIn(text).map((line) => `${file}: ${line}`)),
      [],
    );
  });

  it('every message that advises a command to release, move, or delete something has a test that runs the command', () => {
    const advised = strings.flatMap(({ file, text }) =>
      NOT_ADVICE.test(file) ? [] : destructiveIn(text).map((words) => `${file}: ${words}`),
    );
    const listed = [
      ...SITUATIONS.flatMap(({ advice, confirmation }) => (confirmation ? [] : advice)),
      ...Object.values(TESTED_ELSEWHERE).flat(),
      ...NOT_FOLLOWED,
    ];
    const count = (list: string[], key: string) => list.filter((each) => each === key).length;
    const untested = [...new Set(advised)].filter((key) => count(advised, key) > count(listed, key));
    assert.ok(
      untested.length === 0,
      `No test follows this advice:\n${untested.join('\n')}\n` +
        'For each message, add a situation with that line as its `advice` to test/cli/remedies/situations.ts. If it needs a real host or ' +
        'a cluster, follow it in another test, and list that in elsewhere.ts beside that file. Or advise a command that only shows, such as a --dry-run.',
    );
    const outdated = listed.filter(
      (key) => DESTRUCTIVE.test(`${key.split(': ')[1]} --apply`) && !advised.includes(key),
    );
    assert.ok(
      outdated.length === 0,
      `This advice has moved or is gone; update test/cli/remedies:\n${outdated.join('\n')}`,
    );
    for (const file of Object.keys(TESTED_ELSEWHERE)) assert.ok(existsSync(new URL(`../${file}`, SOURCE)), file);
  });

  it('if a message suggests a flag, the CLI commands that print the message accept that flag', () => {
    const wrong = strings.flatMap(({ file, text }) => {
      if (NOT_MESSAGES.test(file) || file.startsWith(CONFIG)) return [];
      const printers = PRINTED_BY.find(([files]) => files.test(file))?.[1].map((name) => commandNamed(name, COMMANDS)!);
      const exists = (flag: string) =>
        printers?.every((each) => accepts(each, flag)) ?? COMMANDS.some((each) => accepts(each, flag));
      return loneFlagsIn(text).flatMap((flag) => (exists(flag) ? [] : `${file}: ${flag} in ${text}`));
    });
    assert.deepEqual(wrong, []);
  });

  it('the advice for common service errors names only flags that the failed command accepts', () => {
    const errors = [
      { code: 'ambiguous_vrf', details: { candidates: [{ vrf: 'red' }, { vrf: 'blue' }] } },
      { code: 'network_not_found', details: { network: 'default' } },
      { code: 'invalid_request', details: { special_use: 'loopback' } },
      { code: 'invalid_request', details: { field: 'gateway', outside_gateway: '10.0.0.1' } },
      { code: 'unauthorized', details: { reason: 'missing' } },
    ];
    for (const command of COMMANDS.filter(({ isLocal }) => !isLocal)) {
      const flags = errors.flatMap((error) => loneFlagsIn(messageOf({ ...error, message: '' } as ApiError, command)));
      assert.deepEqual(
        flags.filter((flag) => !accepts(command, flag)),
        [],
        command.words,
      );
    }
  });
});
