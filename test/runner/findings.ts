import { inspect } from 'node:util';

/** Words in the titles of tests about keeping an address, and about a start that would give two guests one address. */
const TITLE = /\b(address|lease|hold|keep|refus|second (guest|time)|twice)/i;
const ADDRESS = /\b\d{1,3}(\.\d{1,3}){3}\b|\b[\da-f]{1,4}(:[\da-f]{1,4})*::/i;

/**
 * Whether a failure may mean that an address was shared or lost: the title of the test says so, or it has compared addresses.
 * This errs toward yes, whose only effect is that the file is not repeated.
 */
export function concernsAddress(title: string, error: unknown): boolean {
  const { actual, expected } = Object(error) as { actual?: unknown; expected?: unknown };
  const compared = inspect([actual, expected], { depth: null, maxArrayLength: null, maxStringLength: null });
  // A regular expression escapes the dots of an address.
  return TITLE.test(title) || ADDRESS.test(compared.replaceAll('\\.', '.'));
}
