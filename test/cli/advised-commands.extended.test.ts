// Reads every string in src/, and compares the commands and flags that it advises with those of the command line.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { before, describe, it } from 'node:test';
import ts from 'typescript';
import { messageOf } from '../../src/cli/advice.ts';
import { type Command, flagsOf } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { commandNamed, nounOf } from '../../src/cli/parse/command-names.ts';
import { parseLine } from '../../src/cli/parse/line.ts';
import type { ApiError } from '../../src/client/errors.ts';

const SOURCE = new URL('../../src/', import.meta.url);
/** Stands for an expression in a template. */
const VALUE = 'VALUE';
/** A command line, up to the end of its clause. */
const OURS = /(?<![\w/.-])ippool ([a-z].*?)(?=[,;:.] |[)`"\n]| \(| (?:and|or|with|without|then|\|) |\.?$)/gm;
/** The command lines of other programs, and the flags that messages advise for Node and dnsmasq. */
const FOREIGN =
  /\b(?:virsh|qm|pct|npm|systemctl|journalctl|semanage|firewall-cmd|az|curl) [^,;\n]*|--(?:max-old-space-size|conf-file|interface)\b/g;
/** Files whose strings are input for other programs. */
const NOT_MESSAGES =
  /^(?:(?:agent|provider)\/libvirt\/|cli\/help\/completion|cli\/setup\/(?:dnsmasq|systemd|libvirt\/libvirtd)\.ts)/;

/** The commands that print the messages of shared code. Each of them must have every flag that such a message advises by itself. */
const PRINTED_BY: readonly (readonly [files: RegExp, commands: readonly string[]])[] = [
  [/^pool\//, ['serve', 'network add', 'import']],
  [/^store\/journal\//, ['serve', 'list']],
  [/^(?:compose|config(?!\/cluster-file)|http\/server|oidc|site-dns|store|webhooks|etcd-member)\//, ['serve']],
  [/^(?:importer|input)\//, ['import', 'allocate']],
  [/^cli\/setup\/server\/(?:join|node|restore)\//, ['setup server']],
  [/^cli\/setup\/proxmox\//, ['setup proxmox']],
  [/^cli\/setup\/libvirt\//, ['setup libvirt']],
  [/^cli\/setup\//, ['setup libvirt', 'setup proxmox']],
  [/^cli\/backup\//, ['backup']],
  [/^service\/vms\/moves/, ['vm move']],
  [/^service\/vms\/(?:draft|readdressing|replacer)/, ['vm set']],
];

function stringsIn(file: string): string[] {
  const source = readFileSync(new URL(file, SOURCE), 'utf8');
  if (!/ippool [a-z]|--[a-z]/.test(source)) return [];
  const texts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node) || ts.isJsxText(node)) texts.push(node.text);
    if (ts.isTemplateExpression(node))
      texts.push([node.head.text, ...node.templateSpans.map(({ literal }) => literal.text)].join(VALUE));
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, source, ts.ScriptTarget.Latest));
  return texts;
}

/** The command lines in a text that ippool would refuse. */
function invalidLinesIn(text: string): string[] {
  return [...text.matchAll(OURS)].flatMap(({ 0: line, 1: args = '', index }) => {
    const words = args.split(/ +/);
    const { command, tokens } = parseLine(words, COMMANDS);
    if (command) {
      const isInvalid = tokens.some((token) =>
        token.kind === 'unknown' ? !token.name.includes(VALUE) : token.kind === 'flag' && token.value === undefined,
      );
      return isInvalid ? line : [];
    }
    // Most sentences that begin with "ippool" are prose.
    const [noun = '', verb = VALUE] = words;
    if (noun === 'setup') return []; // It stands for the setup of either hypervisor.
    if (isNoun(noun)) return verb.includes(VALUE) || verb.startsWith('-') ? [] : line;
    return /\b(?:[Rr]un|[Ss]ee):? $/.test(text.slice(0, index)) && noun !== 'as' ? line : [];
  });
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
    strings = files.flatMap((file) => stringsIn(file).map((text) => ({ file, text })));
  });

  it('is recognized', () => {
    for (const line of ['ippool serve --gateway-on-link', 'ippool network grow a', 'ippool mend', 'ippool list --vm'])
      assert.deepEqual(invalidLinesIn(`It failed: run ${line}, or wait`), [line]);
    assert.deepEqual(loneFlagsIn('Run ippool list --all, or add --force (--really)'), ['--force', '--really']);
  });

  it('names commands that exist, with their own flags', () => {
    assert.deepEqual(
      strings.flatMap(({ file, text }) => invalidLinesIn(text).map((line) => `${file}: ${line}`)),
      [],
    );
  });

  it('names only flags of the commands that print it', () => {
    const wrong = strings.flatMap(({ file, text }) => {
      if (NOT_MESSAGES.test(file)) return [];
      const printers = PRINTED_BY.find(([files]) => files.test(file))?.[1].map((name) => commandNamed(name, COMMANDS)!);
      const exists = (flag: string) =>
        printers?.every((each) => accepts(each, flag)) ?? COMMANDS.some((each) => accepts(each, flag));
      return loneFlagsIn(text).flatMap((flag) => (exists(flag) ? [] : `${file}: ${flag} in ${text}`));
    });
    assert.deepEqual(wrong, []);
  });

  it('fits every command, for the errors of the service that many commands can get', () => {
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
