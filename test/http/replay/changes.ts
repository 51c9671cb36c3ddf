import type { Difference } from './differences.ts';
import type { Exchange } from './exchange.ts';

/** A deliberate change since the recording. */
interface Change {
  /** Its row in docs/migrate/compatibility.md, which has the reason. */
  readonly row: string;
  /** Only after a request with this JSON. */
  readonly sent?: RegExp;
  /** What differs: the place in the response, and the JSON there before and now; `undefined` if there was nothing. */
  readonly differences: readonly (readonly [at: RegExp, recorded: RegExp, actual: RegExp])[];
}

export const CHANGES: readonly Change[] = [
  {
    row: 'After a stop, a VM gets its previous address again',
    differences: [
      [/^body\.\d+\.sticky_seconds$/, /^0$/, /^86400$/],
      [/^body\.(details\.)?ip$/, /^"172\.16\.0\.4"$/, /^"172\.16\.0\.2"$/],
    ],
  },
  {
    row: 'A `hostname` may be any printable text',
    sent: /"hostname":"two words"/,
    differences: [[/^status$/, /^400$/, /^201$/]],
  },
  {
    row: 'An unknown name in a request causes a `Warning` header',
    sent: /"image":/,
    differences: [[/^headers\.warning$/, /^undefined$/, /^"299 - .*image/]],
  },
  {
    row: 'The `details` in the audit log are text',
    differences: [[/^body\.\d+\.details$/, /^\{"network":/, /^"(Allocated|Released|Created network) /]],
  },
  {
    row: 'Some errors have another text',
    differences: [
      // The texts of the Rust ippool stay.
      [/^body\.error$/, /^"(?!(IP not found|No available IPs in pool|Invalid IP address)"$)/, /^".+"$/],
    ],
  },
];

/** The deliberate change that explains a difference. */
export function findChange(exchange: Exchange, difference: Difference): Change | undefined {
  const [sent, recorded, actual] = [exchange.json, difference.recorded, difference.actual].map(
    // A missing value remains undefined, which `RegExp.test` reads as the text `undefined`.
    (value) => JSON.stringify(value),
  ) as [string, string, string];
  return CHANGES.find(
    (change) =>
      change.sent?.test(sent) !== false &&
      change.differences.some(
        ([at, before, now]) => at.test(difference.at) && before.test(recorded) && now.test(actual),
      ),
  );
}
