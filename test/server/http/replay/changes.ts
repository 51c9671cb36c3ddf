import type { Difference } from './differences.ts';
import type { Exchange } from './exchange.ts';

/** A deliberate change since the recording. */
interface Change {
  readonly summary: string;
  /** Why the response differs from the recording. */
  readonly reason: string;
  /** Only after a request with this JSON. */
  readonly sent?: RegExp;
  /** What differs: the place in the response, and the JSON there before and now; `undefined` if there was nothing. */
  readonly differences: readonly (readonly [at: RegExp, recorded: RegExp, actual: RegExp])[];
}

export const CHANGES: readonly Change[] = [
  {
    summary: 'After a stop, a VM gets its previous address again',
    reason: 'Firewall rules and DNS entries stay valid. `--sticky 0` turns it off.',
    differences: [
      [/^body\.(\d+\.)?sticky_seconds$/, /^0$/, /^86400$/],
      [/^body\.(details\.)?ip$/, /^"172\.16\.0\.4"$/, /^"172\.16\.0\.2"$/],
    ],
  },
  {
    summary: 'A `hostname` may be any printable text',
    reason: 'The Rust ippool accepted any printable text.',
    sent: /"hostname":"two words"/,
    differences: [[/^status$/, /^400$/, /^201$/]],
  },
  {
    summary: 'An unknown name in a request is refused',
    reason: 'A request that is only partly understood may get the wrong address.',
    sent: /"image":/,
    differences: [[/^status$/, /^201$/, /^400$/]],
  },
  {
    summary: 'The `details` in the audit log are text',
    reason: "go-ipam's clients decode text. `?details=object` returns the object.",
    differences: [[/^body\.\d+\.details$/, /^\{"network":/, /^"(Allocated|Released|Created network) /]],
  },
  {
    summary: 'Some errors have another text',
    reason: 'Programs read `code`. The texts of the Rust ippool are unchanged.',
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
