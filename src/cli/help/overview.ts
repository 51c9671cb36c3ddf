// This file lays out the pages that list commands.

import { type Command, CONNECTION_FLAGS } from '../command.ts';
import { exampleSection, HELP_WIDTH, type HelpRow, helpSection, nameWidth } from './section.ts';
import { wrap } from './wrap.ts';

const ABOUT =
  'ippool gives every VM its own IP address. Without a command, it runs the service, which has an HTTP API and a web console.';

/** These three flags of `serve` are enough to start. */
const FIRST_FLAGS: readonly HelpRow[] = [
  ['-n, --network', 'Network to allocate from (default 172.16.0.0/24)'],
  ['-g, --gateway', 'Gateway for the VMs (default: the first host address)'],
  ['-p, --port', 'TCP port to listen on (default 8080)'],
];

/** The first page describes these commands. */
const FEATURED: Readonly<Record<string, readonly HelpRow[]>> = {
  'Common commands': [
    ['allocate', 'Allocate an address: ippool allocate app1'],
    ['release', 'Release addresses, or those of a VM'],
    ['list', 'List allocations, or with --free what new VMs can get'],
    ['vm', 'Show, change (vm set), move, delete, and restore VMs'],
    ['network', 'Add, list, change, and delete networks'],
  ],
  'Getting started': [
    ['serve', 'Run the service; ippool serve --help has all its options'],
    ['demo', 'Serve an invented site from memory, to try ippool'],
    ['setup', 'Set up a libvirt or Proxmox host, a server, or a cluster'],
    ['import', 'Import a spreadsheet, a DHCP configuration, or an export'],
  ],
  'Finding problems': [
    ['status', 'Show whether the service is ready and what needs attention'],
    ['why', 'Explain why a VM has no working address'],
    ['reconcile', 'Find and release leaked addresses, whose VMs no longer exist'],
    ['doctor', 'Diagnose this host and its service'],
  ],
};

/** The first page only names these commands, and leaves the rest to `help --all`. */
const OTHERS: readonly HelpRow[] = [
  ['Addresses', 'search, allocation, reservation, history, stats'],
  ['Site', 'host, audit, login, token'],
  ['Data', 'backup, restore, export'],
];

const MORE = 'ippool help COMMAND describes a command, and ippool help --all lists them all.';

/** Returns the text of `ippool --help`. @param available columns of the terminal */
export function firstPage(available: number): string {
  const columns = Math.min(HELP_WIDTH, available);
  const width = nameWidth([...Object.values(FEATURED).flat(), ...OTHERS]);
  return [
    `  ${wrap(ABOUT, 2, columns)}\n`,
    helpSection('Usage: ippool [command] [options]', FIRST_FLAGS, columns),
    exampleSection('Example', ['--network 10.1.0.0/24 --gateway 10.1.0.1 --port 8080'], columns),
    ...Object.entries(FEATURED).map(([title, rows]) => helpSection(title, rows, columns, width)),
    helpSection('Other commands', OTHERS, columns, width),
    `\n  ${wrap(MORE, 2, columns)}\n`,
  ].join('');
}

/** Returns the text of `ippool help --all`. */
export function allCommandsPage(commands: readonly Command[], columns: number): string {
  const flags = CONNECTION_FLAGS.map(({ name, help }): HelpRow => [`--${name}`, help]);
  const width = nameWidth([...commands.map(rowOf), ...flags]);
  const groups = [...new Set(commands.map(({ group }) => group))];
  const rowsOf = (group: string) => commands.filter((command) => command.group === group).map(rowOf);
  return [
    '  Usage: ippool <command> [options]\n',
    ...groups.map((group) => helpSection(group, rowsOf(group), columns, width)),
    helpSection('Options of most commands', flags, columns, width),
    exampleSection('More help', ['help allocate'], columns),
  ].join('');
}

/** Returns the help section for the commands whose name or alias begins with `noun`, or undefined if there are none. */
export function nounSection(noun: string, commands: readonly Command[], available: number): string | undefined {
  const rows = commands.flatMap(({ words, aliases = [], help }): HelpRow[] => {
    const name = [words, ...aliases].find((each) => each.startsWith(`${noun} `));
    return name === undefined ? [] : [[name, help]];
  });
  if (rows[0] === undefined) return undefined;
  const columns = Math.min(HELP_WIDTH, available);
  return helpSection('Commands', rows, columns) + exampleSection('More help', [`help ${rows[0][0]}`], columns);
}

function rowOf({ words, help }: Command): HelpRow {
  return [words, help];
}
