import { PoolError } from '../base/errors.ts';
import { setIn, variableOf } from './environment.ts';
import { PARSERS, type SettingParser } from './setting-parsers.ts';
import { SERVE_SETTINGS, SETTING_ROWS, type SettingName, type SettingRow, type SettingRows } from './settings.ts';

/** Unparsed settings by name, as text or booleans. A value of undefined means not set. */
export type Raw = Readonly<Record<string, string | boolean | undefined>>;

/** The sources of settings, in order of precedence. */
export interface SettingSources {
  readonly flags: Raw;
  readonly env: NodeJS.ProcessEnv;
  readonly file?: FileValues | undefined;
  /** The settings that a cluster file implies. */
  readonly cluster?: FileValues | undefined;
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
  readonly kind: SettingParser['kind'];
}

type Parsed<Name extends SettingName> = SettingRows[Name] extends { parser: { parse: (text: string) => infer T } }
  ? NonNullable<T>
  : never;
type WithDefault = { fallback: string; isConditional?: never } | { parser: { kind: 'switch' } | { unset: unknown } };
export type SettingValue<Name extends SettingName> = SettingRows[Name] extends WithDefault
  ? Parsed<Name>
  : Parsed<Name> | undefined;

type NameWithFallback = {
  [Name in SettingName]: SettingRows[Name] extends { fallback: string } ? Name : never;
}[SettingName];

/** The part of `Config` that the rows of settings.ts declare. */
export type SettingFields = {
  readonly [
    Name in SettingName as SettingRows[Name] extends { field: infer Field extends string } ? Field : never
  ]: SettingValue<Name>;
};

/** The value of each setting from the source that takes precedence. */
export class SettingValues {
  readonly #values = new Map<SettingName, Found>();

  constructor({ flags, env, file, cluster }: SettingSources) {
    for (const { name, kind, variable: alias } of SERVE_SETTINGS) {
      const variable = variableOf(name);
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
  valueOf(name: SettingName): unknown {
    return this.#values.get(name)?.value;
  }

  /** The flag, variable, or file that has set a value, as a message names it. */
  sourceOf(name: SettingName): string | undefined {
    return this.#values.get(name)?.source;
  }

  /** Returns those of `names` that are set and not false, each with the rank of its source; 0 has the highest precedence. */
  ranked<Name extends SettingName>(names: readonly Name[]): (readonly [Name, number])[] {
    return names.flatMap((name) => {
      const found = this.#values.get(name);
      return found && !(found.kind === 'switch' && this.#parse(name, PARSERS.switch) === false)
        ? [[name, found.rank] as const]
        : [];
    });
  }

  /** The parsed value, or its default unless that is conditional. @throws PoolError `usage` */
  get<Name extends SettingName>(name: Name): SettingValue<Name> {
    const row: SettingRow = SETTING_ROWS[name];
    return (this.given(name) ?? (row.isConditional ? undefined : rowDefault(row))) as SettingValue<Name>;
  }

  /** The parsed value; undefined when it is not set. @throws PoolError `usage` */
  given<Name extends SettingName>(name: Name): Parsed<Name> | undefined {
    const row: SettingRow = SETTING_ROWS[name];
    return this.#parse(name, row.parser) as Parsed<Name> | undefined;
  }

  /** The value as one text, such as the path of a file instead of its content. @throws PoolError `usage` */
  written(name: SettingName): string | undefined {
    return this.#parse(name, PARSERS.text);
  }

  /** The values of the rows that have a `field`. @throws PoolError `usage` */
  fields(): SettingFields {
    const entries = SERVE_SETTINGS.flatMap(({ name, field }) => (field === undefined ? [] : [[field, this.get(name)]]));
    return Object.fromEntries(entries) as SettingFields;
  }

  #parse<T>(name: SettingName, { parse, rule }: SettingParser<T>): T | undefined {
    const found = this.#values.get(name);
    if (!found) return undefined;
    const text = settingText(found);
    const parsed = text === undefined ? undefined : parse(text);
    if (parsed === undefined) throw usage(found, typeof rule === 'string' ? rule : rule(found.value));
    return parsed;
  }
}

/** The parsed default of a setting, even if it is conditional. */
export function defaultOf<Name extends NameWithFallback>(name: Name): Parsed<Name> {
  return rowDefault(SETTING_ROWS[name]) as Parsed<Name>;
}

function rowDefault({ parser, fallback }: SettingRow): unknown {
  if (parser.kind === 'switch') return fallback === 'on';
  return fallback === undefined ? parser.unset : parser.parse(fallback);
}

/** Converts a value to one string, or returns undefined if it cannot. Only a list setting may be an array or be repeated. */
function settingText({ value, kind }: Pick<Found, 'value' | 'kind'>): string | undefined {
  if (kind === 'switch' || typeof value === 'string' || typeof value === 'number') return String(value);
  if (kind !== 'list' || !Array.isArray(value)) return undefined;
  const texts = value.map((part: unknown) => settingText({ value: part, kind: 'text' }));
  if (texts.includes(undefined)) return undefined;
  return texts.length === 0 ? 'none' : texts.join(',');
}

/** Matches the password in a URL, after the user name. */
const PASSWORD = /(:\/\/[^:/@]*:)[^@]*(?=@)/;

function usage({ value, source, kind }: Found, rule: string): PoolError {
  if (Array.isArray(value) && kind !== 'list') {
    return new PoolError('usage', `${source} is set more than once`, { field: source });
  }
  if (value === '') return new PoolError('usage', `${source} needs a value: it ${rule}`, { field: source });
  const shown = JSON.stringify(value).replaceAll(new RegExp(PASSWORD, 'g'), '$1…');
  return new PoolError('usage', `${source} ${shown} ${rule}`, { field: source });
}
