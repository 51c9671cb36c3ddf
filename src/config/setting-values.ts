import { PoolError } from '../errors.ts';
import { setIn } from './environment.ts';
import { SERVE_SETTINGS, type ServeSetting } from './settings.ts';

/** Unparsed settings by name, as text or booleans. A value of undefined means not set. */
export type Raw = Readonly<Record<string, string | boolean | undefined>>;

/** The sources of settings, in order of precedence. */
export interface SettingSources {
  readonly flags: Raw;
  readonly env: NodeJS.ProcessEnv;
  readonly file: FileValues | undefined;
  /** The settings that a cluster file implies. */
  readonly cluster: FileValues | undefined;
}

interface FileValues {
  readonly path: string;
  readonly values: Readonly<Record<string, unknown>>;
}

/** A value, and the name that an error message gives its source. */
interface Found {
  /** The rank of the source; 0 has the highest precedence. */
  readonly rank: number;
  readonly value: unknown;
  readonly source: string;
  readonly kind: ServeSetting['kind'];
}

const SWITCH: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['1', true],
  ['yes', true],
  ['false', false],
  ['0', false],
  ['no', false],
]);

/** The value of each setting from the source that takes precedence. */
export class SettingValues {
  readonly #values = new Map<string, Found>();

  constructor({ flags, env, file, cluster }: SettingSources) {
    for (const { name, kind, variable: alias } of SERVE_SETTINGS) {
      const variable = `IPPOOL_${name.toUpperCase().replaceAll('-', '_')}`;
      const candidates: [unknown, string, number][] = [
        [flags[name], `--${name}`, 0],
        [setIn(env, variable), variable, 1],
        [alias === undefined ? undefined : setIn(env, alias), alias ?? '', 1],
        [file?.values[name] ?? undefined, `"${name}" in ${file?.path ?? ''}`, 2],
        [cluster?.values[name], `the value of ${cluster?.path ?? ''} for ${name}`, 3],
      ];
      const [value, source = '', rank = 0] = candidates.find(([candidate]) => candidate !== undefined) ?? [];
      if (value !== undefined) this.#values.set(name, { value, source, rank, kind });
    }
  }

  /** A value as it was read; undefined when it is not set. */
  valueOf(name: string): unknown {
    return this.#values.get(name)?.value;
  }

  /** Returns those of `names` that are set and not false, each with the rank of its source; 0 has the highest precedence. */
  ranked<Name extends string>(names: readonly Name[]): (readonly [Name, number])[] {
    return names.flatMap((name) => {
      const found = this.#values.get(name);
      return found && !(found.kind === 'switch' && !this.flag(name)) ? [[name, found.rank] as const] : [];
    });
  }

  /**
   * A value as text, parsed; undefined when it is not set.
   *
   * @param parse returns undefined or NaN for a text that it refuses
   * @param rule  completes an error message that begins with the source and the value, such as `must be a folder`
   * @throws PoolError `usage`
   */
  text<T>(name: string, parse: (text: string) => T | undefined, rule: string): T | undefined {
    const found = this.#values.get(name);
    if (!found) return undefined;
    const text = settingText(found);
    const parsed = text === undefined ? undefined : parse(text);
    if (parsed === undefined || Number.isNaN(parsed)) throw usage(found, rule);
    return parsed;
  }

  /** A value as true or false; false when it is not set. @throws PoolError `usage` */
  flag(name: string): boolean {
    const found = this.#values.get(name);
    const value = found && SWITCH.get(String(found.value).toLowerCase());
    if (found && value === undefined) throw usage(found, 'must be true or false');
    return value ?? false;
  }
}

/** Converts a value to one string, or returns undefined if it cannot. Only a list setting may be an array or be repeated. */
function settingText({ value, kind }: Pick<Found, 'value' | 'kind'>): string | undefined {
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  if (kind !== 'list' || !Array.isArray(value)) return undefined;
  const texts = value.map((part: unknown) => settingText({ value: part, kind: 'text' }));
  if (texts.includes(undefined)) return undefined;
  return texts.length === 0 ? 'none' : texts.join(',');
}

/** Matches the password in a URL, after the user name. */
const PASSWORD = /(:\/\/[^:/@]*:)[^@]*(?=@)/;

function usage({ value, source, kind }: Found, rule: string): PoolError {
  if (Array.isArray(value) && kind !== 'list')
    return new PoolError('usage', `${source} is set more than once`, { field: source });
  if (value === '') return new PoolError('usage', `${source} needs a value: it ${rule}`, { field: source });
  const shown = JSON.stringify(value).replaceAll(new RegExp(PASSWORD, 'g'), '$1…');
  return new PoolError('usage', `${source} ${shown} ${rule}`, { field: source });
}
