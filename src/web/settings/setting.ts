// Converts between the API's settings and the texts in a form's fields.
import { DAY_SECONDS, HOUR_SECONDS } from '../../base/time-units.ts';

export interface FormSetting {
  /** Its name in the API. */
  readonly name: string;
  readonly label: string;
  /** A `list` is separated by commas. `labels` and `routes` have one entry per line, because a value may contain a comma. */
  readonly kind: 'text' | 'number' | 'duration' | 'flag' | 'list' | 'labels' | 'routes';
  /** For a duration: the seconds that a number without a unit stands for; 1 by default. */
  readonly unit?: number;
  /** For a number: whether it may have a fraction. */
  readonly isDecimal?: true;
  /** The allowed values, with their titles. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly example?: string;
  readonly hint?: string;
  /** The value that is sent for an empty field if the API does not accept null for this setting. */
  readonly empty?: number;
  /** Set if every network has a value for this setting, so that it cannot be cleared. */
  readonly isAlwaysSet?: true;
}

/** The text of each form field, keyed by the setting's name. A flag's text is `true` or `false`. */
export type Texts = Readonly<Partial<Record<string, string>>>;

const UNITS = [
  ['days', DAY_SECONDS],
  ['hours', HOUR_SECONDS],
  ['minutes', 60],
  ['seconds', 1],
] as const;

export function textsOf(settings: readonly FormSetting[], values: object): Texts {
  const known = new Map<string, unknown>(Object.entries(values));
  return Object.fromEntries(settings.map((setting) => [setting.name, fieldTextOf(setting, known.get(setting.name))]));
}

/** Builds the request body that creates an object. Empty fields are left out. */
export function creationBodyOf(settings: readonly FormSetting[], texts: Texts): Record<string, unknown> {
  const filled = settings.filter(({ name }) => (texts[name] ?? '').trim() !== '');
  return updateBodyOf(filled, texts);
}

/** Builds the request body for an update. An empty field clears its setting, and a setting that is not in `texts` is left out. */
export function updateBodyOf(settings: readonly FormSetting[], texts: Texts): Record<string, unknown> {
  const values = settings.flatMap((setting) => {
    const text = texts[setting.name];
    return text === undefined ? [] : [[setting.name, valueOf(setting, text.trim())] as const];
  });
  return Object.fromEntries(values);
}

function fieldTextOf({ kind }: FormSetting, value: unknown): string {
  if (value === undefined || value === null) return '';
  switch (kind) {
    case 'list':
      return (value as readonly string[]).join(', ');
    case 'labels':
      return Object.entries(value as Readonly<Record<string, string>>)
        .map((pair) => pair.join('='))
        .join('\n');
    case 'routes':
      return (value as readonly { to: string; via: string }[]).map(({ to, via }) => `${to} via ${via}`).join('\n');
    case 'duration':
      return formatDuration(value as number);
    default:
      return typeof value === 'string' ? value : JSON.stringify(value);
  }
}

/** Says why a form must not be submitted with this text in a field, if there is a reason. */
export function fieldProblemOf(setting: FormSetting, text: string): string | undefined {
  if (text.trim() === '' || typeof valueOf(setting, text.trim()) === 'number') return undefined;
  if (setting.kind === 'duration') return 'Enter a duration such as 90m, 1.5h, or 7 days.';
  if (setting.kind !== 'number') return undefined;
  return setting.isDecimal ? 'Enter a number such as 12.5.' : 'Enter a whole number, with digits only.';
}

/** Parses a field's text. An invalid number or duration stays a text, because JSON would turn NaN into null, which clears a setting. */
function valueOf({ kind, empty, unit, isDecimal }: FormSetting, text: string): unknown {
  if (kind === 'flag') return text === 'true';
  if (text === '') return empty ?? null;
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  switch (kind) {
    case 'number':
      return (isDecimal ? /^\d{1,16}(?:\.\d+)?$/ : /^\d{1,16}$/).test(text) ? Number(text) : text;
    case 'duration':
      return parseDurationField(text, unit) ?? text;
    case 'list':
      return text.split(',').flatMap((item) => item.trim() || []);
    case 'labels':
      return Object.fromEntries(lines.map((line) => splitAt(line, /=(.*)/)));
    case 'routes':
      return lines.map((line) => splitAt(line, /(?:=|\svia\s)(.*)/)).map(([to, via]) => ({ to, via }));
    case 'text':
      return text;
  }
}

function splitAt(line: string, separator: RegExp): readonly [string, string] {
  const [first = '', rest = ''] = line.split(separator);
  return [first.trim(), rest.trim()];
}

/** Formats a duration in the largest unit that divides it evenly, such as `90 minutes`. */
function formatDuration(seconds: number): string {
  if (seconds === 0) return '0';
  const [unit, size] = UNITS.find(([, each]) => seconds % each === 0) ?? UNITS[3];
  return seconds === size ? `1 ${unit.slice(0, -1)}` : `${seconds / size} ${unit}`;
}

/**
 * Parses a duration such as `3600`, `1.5h`, or `7 days` into whole seconds.
 *
 * @param bareUnit the seconds that a number without a unit stands for
 */
export function parseDurationField(text: string, bareUnit = 1): number | undefined {
  const [, count, unit = ''] = /^(\d{1,12}(?:\.\d*)?|\.\d+)\s*([a-z]*)$/.exec(text.trim().toLowerCase()) ?? [];
  const size = unit === '' ? bareUnit : UNITS.find(([name]) => name.startsWith(unit))?.[1];
  if (count === undefined || size === undefined) return undefined;

  // Round before `Math.ceil`, because in floating point, 1.1 * 3600 is 3960.0000000000005.
  return Math.ceil(Number((Number(count) * size).toFixed(6)));
}
