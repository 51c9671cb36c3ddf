import { parseRelativeTime } from '../../api/values/time.ts';
import { DURATION_RULE, parseDuration } from '../../base/duration.ts';
import type { Raw } from '../../config/setting-values.ts';
import { PoolError } from '../../base/errors.ts';

/** The flags and operands of a command line. For an invalid value, every method throws a `usage` error that names the flag. */
export class Input {
  /** A flag that was given more than once has a list of its values. */
  readonly flags: Raw;
  /** The words that follow the command. */
  readonly operands: readonly string[];

  constructor(flags: Raw, operands: readonly string[]) {
    this.flags = flags;
    this.operands = operands;
  }

  /** The first operand. */
  get operand(): string | undefined {
    return this.operands[0];
  }

  text(name: string): string | undefined {
    const value = this.flags[name];
    if (value === undefined || typeof value === 'string') return value;
    throw flagError(name, 'was given more than once');
  }

  /** Returns the text, or null for `none` or an empty value, which clears a setting. */
  clearable(name: string): string | null | undefined {
    const text = this.text(name);
    return text === 'none' || text === '' ? null : text;
  }

  /** Values separated by commas, or from several flags. */
  list(name: string): string[] | undefined {
    const value = this.flags[name];
    if (value === undefined) return undefined;
    const parts = [value].flat().flatMap((text) => String(text).split(','));
    const trimmed = parts.map((part) => part.trim());
    if (trimmed.includes('')) throw flagError(name, 'must be a list separated by commas');
    return trimmed;
  }

  /** Like {@link list}, but returns an empty list for `none` or an empty value, which clears a setting. */
  clearableList(name: string): string[] | undefined {
    const value = this.flags[name];
    return value === 'none' || value === '' ? [] : this.list(name);
  }

  /** Returns true for --name, false for --no-name, and undefined if neither was given. */
  switch(name: string): boolean | undefined {
    const value = this.flags[name];
    if (value === undefined || typeof value === 'boolean') return value;
    throw flagError(name, 'was given more than once');
  }

  on(name: string): boolean {
    return this.switch(name) === true;
  }

  whole(name: string, min: number, max: number): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw flagError(name, `must be a whole number from ${min} to ${max}, not ${text}`);
  }

  /** A duration in seconds, written as a number or as 90m, 12h, 7d. */
  seconds(name: string): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const seconds = parseDuration(text);
    if (seconds === undefined) throw flagError(name, `${DURATION_RULE}, not ${text}`);
    return seconds;
  }

  oneOf<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const text = this.text(name);
    const found = choices.find((choice) => choice === text);
    if (text !== undefined && found === undefined) {
      throw flagError(name, `must be one of ${choices.join(', ')}, not ${text}`);
    }
    return found;
  }

  /** Reads a time with an offset, a date, or a duration that counts from now in `direction`. Returns RFC 3339 in UTC. */
  time(name: string, direction: 'past' | 'future'): string | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const time = parseRelativeTime(text, Date.now(), direction);
    if (typeof time !== 'number') throw flagError(name, `is invalid: ${time.message}`);
    return new Date(time).toISOString();
  }
}

export function flagError(name: string, rule: string): PoolError {
  return new PoolError('usage', `--${name} ${rule}`, { field: `--${name}` });
}

/** Creates the error for required input that is missing, with an example of a complete command. */
export function missingInputError(what: string, example: string): PoolError {
  return new PoolError('usage', `Specify ${what}, for example: ippool ${example}`);
}

/** Removes the undefined members of an object, so that a request has only the values that the user has set. */
export function defined<T extends object>(members: T): { [name in keyof T]: Exclude<T[name], undefined> } {
  const entries = Object.entries(members).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [name in keyof T]: Exclude<T[name], undefined> };
}
