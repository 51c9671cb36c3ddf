import { type Command, CONNECTION_FLAGS } from '../command.ts';
import { nounOf } from '../parse/command-names.ts';
import { wrap } from './wrap.ts';

// The pages that list commands, in the layout of sade's help.

type Row = readonly [name: string, help: string];

/** The maximum width of the first help page, even in a wider terminal. */
const WIDTH = 80;
const INDENT = 4;

const ABOUT =
  'ippool gives every VM its own IP address. This program runs the service, and manages its networks and addresses.';

/** The commands that the first help page describes. For all other commands, it lists only the first word. */
const FEATURED: Readonly<Record<string, readonly Row[]>> = {
  'Common commands': [
    ['serve', 'Run the service; this is the default command'],
    ['status', 'Show whether the service is ready and what needs attention'],
    ['allocate', 'Allocate an address, a range, or a prefix'],
    ['release', 'Release addresses'],
    ['list', 'List allocations'],
    ['search', 'Find networks and allocations by address, MAC, or text'],
    ['stats', 'Show how full networks are'],
    ['vm', 'Declare, show, move, and restore VMs'],
    ['why', 'Explain why a VM has no working address'],
    ['network', 'Add, list, change, and delete networks'],
    ['demo', 'Serve an invented site from memory, to try ippool'],
  ],
  'Addresses and planning': [
    ['reservation', 'Hold addresses back for a purpose or a VM'],
    ['history', 'Show who had an address and when'],
    ['check', 'Check networks and allocations for problems'],
    ['plan', 'Plan a layout of networks from a file'],
    ['import', 'Import a spreadsheet, a DHCP configuration, or an export'],
  ],
  'Hypervisors and clouds': [
    ['setup', 'Make the VMs of a libvirt host boot with their addresses'],
    ['host', 'Add and list hypervisors, or declare one dead'],
    ['provider', 'Discover the networks of clouds and hypervisors'],
    ['drift', 'Find and fix differences between providers and ippool'],
  ],
  Operations: [
    ['token', 'Manage API tokens'],
    ['audit', 'Show who changed what and when'],
    ['backup', 'Back up everything while the service runs'],
    ['restore', 'Restore a backup'],
    ['doctor', 'Diagnose this host and its service'],
    ['cluster', 'Set up and inspect a cluster'],
  ],
};

const MORE: readonly Row[] = [
  ['ippool help allocate', 'Describe a command and its options'],
  ['ippool help network', 'List the commands of a group'],
  ['ippool help --all', 'List every command, and the common options'],
];

/** What `ippool --help` prints. @param available columns of the terminal */
export function firstPage(commands: readonly Command[], available: number): string {
  const columns = Math.min(WIDTH, available);
  const featured = Object.values(FEATURED).flat();
  const nouns = new Set(commands.map(({ words }) => nounOf(words)));
  const others = [...nouns].filter((noun) => !featured.some(([name]) => name === noun)).sort();
  return [
    `  ${wrap(ABOUT, 2, columns)}\n`,
    '\n  Usage: ippool <command> [options]\n',
    ...Object.entries(FEATURED).map(([title, rows]) => section(title, rows, widthOf(featured), columns)),
    `\n  Other commands\n    ${wrap(others.join(', '), INDENT, columns)}\n`,
    section('More help', MORE, widthOf(MORE), columns),
  ].join('');
}

/** What `ippool help --all` prints. */
export function allCommandsPage(commands: readonly Command[], columns: number): string {
  const flags = CONNECTION_FLAGS.map(({ name, help }): Row => [`--${name}`, help]);
  const width = widthOf([...commands.map(rowOf), ...flags]);
  const groups = [...new Set(commands.map(({ group }) => group))];
  const rowsOf = (group: string) => commands.filter((command) => command.group === group).map(rowOf);
  return [
    '\n  Usage\n    $ ippool <command> [options]\n',
    ...groups.map((group) => section(group, rowsOf(group), width, columns)),
    section('Options of most commands', flags, width, columns),
    '\n  More help\n    $ ippool help allocate\n\n',
  ].join('');
}

/** Returns the help section for the commands whose name or alias begins with `noun`, or undefined if there are none. */
export function nounSection(noun: string, commands: readonly Command[], columns: number): string | undefined {
  const rows = commands.flatMap(({ words, aliases = [], help }): Row[] => {
    const name = [words, ...aliases].find((each) => each.startsWith(`${noun} `));
    return name === undefined ? [] : [[name, help]];
  });
  if (rows[0] === undefined) return undefined;
  return `${section('Commands', rows, widthOf(rows), columns)}\n  More help\n    $ ippool help ${rows[0][0]}\n\n`;
}

function section(title: string, rows: readonly Row[], width: number, columns: number): string {
  const lines = rows.map(([name, help]) => `    ${name.padEnd(width)}  ${wrap(help, INDENT + width + 2, columns)}\n`);
  return `\n  ${title}\n${lines.join('')}`;
}

function rowOf({ words, help }: Command): Row {
  return [words, help];
}

function widthOf(rows: readonly Row[]): number {
  return Math.max(...rows.map(([name]) => name.length));
}
