// Converts between the API's settings and the texts in a form's fields.
import { formatDuration, parseDuration } from '../../base/duration.ts';
import { normalizeRange } from '../allocations/addresses.ts';
import { typedTimeOf } from '../dates.ts';

export interface FormSetting {
  /** Its name in the API. */
  readonly name: string;
  readonly label: string;
  /** A `list` and `ranges` are separated by commas, and `labels` and `routes` also by lines. `until` is a time, or the end of a day. */
  readonly kind: 'text' | 'number' | 'duration' | 'until' | 'flag' | 'list' | 'range' | 'ranges' | 'labels' | 'routes';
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

/** Matches a comma that begins another label, as in `floor=2, owner=it`. Any other comma belongs to the value. */
const NEXT_LABEL = /,(?=\s*[^\s,=]+\s*=)/;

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
    case 'ranges':
      return (value as readonly string[]).join(', ');
    case 'labels':
      return Object.entries(value as Readonly<Record<string, string>>)
        .map(([key, text]) => `${key}=${NEXT_LABEL.test(text) ? `"${text}"` : text}`)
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
      return parseDuration(text, unit) ?? text;
    case 'until':
      return typedTimeOf(text, 'end');
    case 'list':
      return listOf(text);
    case 'range':
      return normalizeRange(text);
    case 'ranges':
      return listOf(text).map(normalizeRange);
    case 'labels':
      return Object.fromEntries(lines.flatMap(labelsOfLine));
    case 'routes':
      return lines
        .flatMap(listOf)
        .map((route) => splitAt(route, /(?:=|\svia\s)(.*)/))
        .map(([to, via]) => ({ to, via }));
    case 'text':
      return text;
  }
}

/** Parses a list that is separated by commas. */
export function listOf(text: string): string[] {
  return text.split(',').flatMap((item) => item.trim() || []);
}

/** Parses a line of labels. A value that would look like several labels is in quotes, and has a line of its own: `dn="cn=a,ou=b"`. */
function labelsOfLine(line: string): (readonly [string, string])[] {
  const [key, value] = splitAt(line, /=(.*)/);
  const quoted = /^"(.*)"$/.exec(value)?.[1];
  if (quoted !== undefined && NEXT_LABEL.test(quoted)) return [[key, quoted]];
  return line.split(NEXT_LABEL).map((label) => splitAt(label, /=(.*)/));
}

function splitAt(line: string, separator: RegExp): readonly [string, string] {
  const [first = '', rest = ''] = line.split(separator);
  return [first.trim(), rest.trim()];
}
