// What a checkout declares in tables. Its help texts would not do: they omit aliases of flags and most exit codes.
import type * as CommandModule from '../../../src/cli/command.ts';
import type * as CommandsModule from '../../../src/cli/commands.ts';
import type * as ExitModule from '../../../src/cli/exit.ts';
import type * as ClientErrorsModule from '../../../src/client/errors.ts';
import type * as SettingsModule from '../../../src/config/settings.ts';
import type * as HttpErrorsModule from '../../../src/server/http/errors.ts';
import { importSource } from './checkout.ts';

/** Every command by its words. An alias has an entry of its own, so that it may become the main name. */
export async function commandsOf(root: string) {
  const { COMMANDS } = await importSource<typeof CommandsModule>(root, 'commands');
  const { flagsOf } = await importSource<typeof CommandModule>(root, 'command');
  const entries = COMMANDS.flatMap((command) => {
    const { words, aliases = [], operand = '', operandChoices } = command;
    const entry = { operands: countsOf(operand), choices: operandChoices, flags: flagsOf(command).flatMap(formsOf) };
    return [words, ...aliases].map((name) => [name, entry] as const);
  });
  return Object.fromEntries(entries);
}

/** How many operands a pattern such as `<file>` or `[ip]...` accepts. */
function countsOf(pattern: string): (number | 'many')[] {
  const required = pattern.split('<').length - 1;
  const optional = pattern.split('[').length - 1;
  const counts = Array.from({ length: optional + 1 }, (_, index) => required + index);
  return pattern.includes('...') ? [...counts, 'many'] : counts;
}

/** The ways to write a flag. */
function formsOf(flag: CommandModule.Command['flags'][number]): string[] {
  const { name, short, alias, kind, choices = [], fallback, allowsEmpty } = flag;
  return [
    kind === 'switch' ? `--${name}` : `--${name} VALUE`,
    ...(kind === 'list' ? [`--${name} LIST`] : []),
    ...(allowsEmpty ? [`--${name} EMPTY`] : []),
    ...(short ? [`-${short} is --${name}`] : []),
    ...(alias ? [`--${alias} is --${name}`] : []),
    ...choices.map((choice) => `--${name}=${choice}`),
    ...(isValue(fallback) ? [`--${name} defaults to ${fallback}`] : []),
  ];
}

/** The keys of a settings file. */
export async function settingsOf(root: string) {
  const { SERVE_SETTINGS } = await importSource<typeof SettingsModule>(root, 'settings');
  const entries = SERVE_SETTINGS.map(({ name, kind, variable, fallback }) => {
    return [name, { kind, variable, default: isValue(fallback) ? fallback : undefined }] as const;
  });
  return Object.fromEntries(entries);
}

/** A default of several words is a description. */
function isValue(fallback: string | undefined): fallback is string {
  return fallback !== undefined && !fallback.includes(' ');
}

/** The HTTP status and the exit code of every error code. */
export async function errorsOf(root: string) {
  const { STATUS } = await importSource<typeof HttpErrorsModule>(root, 'httpErrors');
  const { exitCodeOf } = await importSource<typeof ExitModule>(root, 'exit');
  const { ApiError } = await importSource<typeof ClientErrorsModule>(root, 'clientErrors');
  const entries = Object.entries(STATUS).map(([code, status]) => {
    const exit = exitCodeOf(new ApiError({ error: '', code, status, details: {}, request_id: '' }));
    return [code, { status, exit }] as const;
  });
  return Object.fromEntries(entries);
}
