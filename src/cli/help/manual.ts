import { type Command, CONNECTION_FLAGS } from '../command.ts';
import type { Flag } from '../parse/flag.ts';

const EXIT_CODES: readonly (readonly [string, string])[] = [
  ['0', 'Success'],
  ['1', 'The service refused the request'],
  ['2', 'The command line or one of its values is invalid'],
  ['3', 'The service is unreachable'],
  ['65', 'The data folder is corrupt'],
  ['74', 'The disk failed'],
  ['75', 'Try again later'],
  ['78', 'There is no such data folder, or it belongs to another network or a newer release'],
];

/** The manual page ippool(1) in the man macros, which groff and mandoc read. */
export function manualPage(commands: readonly Command[], version: string): string {
  return [
    `.TH IPPOOL 1 "" "ippool ${escape(version)}" "User Commands"`,
    '.SH NAME',
    'ippool \\- give every VM its own IP address',
    '.SH SYNOPSIS',
    '.B ippool',
    '.I command',
    '.RI [ options ]',
    '.SH DESCRIPTION',
    'ippool is a service that allocates IP addresses, and its command line. A command calls a running service, or works on a',
    'data folder that no server uses. Without a command, ippool runs the service.',
    '.SH COMMANDS',
    ...commands.flatMap(section),
    '.SH OPTIONS',
    'Every command that calls the service has these options.',
    ...CONNECTION_FLAGS.flatMap(item),
    '.SH EXIT STATUS',
    ...EXIT_CODES.flatMap(([code, meaning]) => ['.TP', `.B ${code}`, escape(meaning)]),
    '',
  ].join('\n');
}

function section({ words, operand, help, flags, examples = [], aliases = [] }: Command): string[] {
  return [
    `.SS ${escape(`ippool ${words}${operand === undefined ? '' : ` ${operand}`}`)}`,
    escape(help) + '.',
    ...(aliases.length > 0 ? [`Also: ${escape(aliases.join(', '))}.`] : []),
    ...flags.flatMap(item),
    ...(examples.length > 0
      ? [
          '.PP',
          'Examples:',
          '.PP',
          '.nf',
          '.RS 4',
          ...examples.map((example) => escape(`ippool ${example}`)),
          '.RE',
          '.fi',
        ]
      : []),
  ];
}

function item({ name, short, kind, help, fallback }: Flag): string[] {
  const names = `\\fB${short === undefined ? '' : `${escape(`-${short}`)}\\fR, \\fB`}${escape(`--${name}`)}\\fR`;
  const text = fallback === undefined ? help : `${help} (default ${fallback})`;
  return ['.TP', kind === 'switch' ? names : `${names} \\fI${kind === 'list' ? 'list' : 'value'}\\fR`, escape(text)];
}

/**
 * Escapes text for roff. A plain hyphen would become a dash, which breaks a copied flag, and a leading dot or apostrophe starts a macro.
 */
function escape(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/, '\\&');
}
