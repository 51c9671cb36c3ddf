// Explains what is wrong with an ID or a name. Quoting the rule alone would not help if the wrong character is invisible.

/** The fields whose values an error may repeat. Others may hold secrets. */
const IDENTIFIER = /(?:^|\.)(?:vm_id|assigned_to|reserved_for|id|nic|host|hostname|name|network_name|vrf|pool|tenant)$/;

/** Maximum number of characters of a value that an error message quotes. */
const MAX_SHOWN = 64;
/** The length of the longest valid identifier. */
const MAX_LENGTH = 255;

const CHARACTER_NAMES: Readonly<Record<string, string>> = {
  ' ': 'a space',
  '\t': 'a tab',
  '\r': 'a carriage return',
  '\n': 'a line feed',
};

export function isIdentifier(field: string): boolean {
  return IDENTIFIER.test(field);
}

/**
 * Describes an invalid value, as in `"qemu/100" contains "/"`. To find the bad character, it calls `isValid` on test strings such as
 * `a/a`, so that the schema's rule need not be repeated here.
 */
export function identifierFault(value: unknown, isValid: (text: string) => boolean): string {
  if (typeof value === 'number') return `${value} is a number, so write it as the string "${value}"`;
  if (typeof value === 'boolean' || value === null) return `${value} is not a string`;
  if (typeof value !== 'string') return `${Array.isArray(value) ? 'a list' : 'an object'} is not a string`;
  return value === '' ? 'it is empty' : `${quoted(value)} ${faultOf(value, isValid)}`;
}

function faultOf(text: string, isValid: (text: string) => boolean): string {
  if (!isValid('aaa')) return 'is not allowed';
  const characters = Array.from(text.slice(0, 2 * MAX_LENGTH));
  if (!isValid('a'.repeat(Math.max(3, characters.length)))) return `is too long (${text.length} characters)`;
  const wrong = characters.find((character) => !isValid(`a${character}a`));
  if (wrong !== undefined) return `contains ${nameOf(wrong)}`;
  const first = characters[0] ?? '';
  const last = characters.at(-1) ?? '';
  if (!isValid(`${first}aa`)) return `starts with ${nameOf(first)}`;
  return isValid(`aa${last}`) ? 'is not allowed' : `ends with ${nameOf(last)}`;
}

function nameOf(character: string): string {
  return CHARACTER_NAMES[character] ?? quoted(character);
}

/** Quotes a text, and escapes characters that are invisible or would affect a terminal. */
function quoted(text: string): string {
  const shown = JSON.stringify(text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text);
  return shown.replaceAll(/(?! )[\p{C}\p{Z}]/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
}
