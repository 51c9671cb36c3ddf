import type { Flag } from '../parse/flag.ts';
import { defined, type Input } from '../parse/input.ts';

export const NETWORK_STATUS_CHOICES = ['planned', 'active', 'reserved', 'blocked', 'deprecated'] as const;

/** The flags for the status of a network that is added, carved, or changed, and for the expiry of a reserved network. */
export const STATUS_FLAGS: readonly Flag[] = [
  {
    name: 'status',
    kind: 'text',
    choices: NETWORK_STATUS_CHOICES,
    help: `${NETWORK_STATUS_CHOICES.join(', ')}; only an active network allocates`,
  },
  {
    name: 'until',
    kind: 'text',
    help: 'Delete a reserved network at this time: RFC 3339, a date, 7d from now, or none',
  },
];

export function statusIn(input: Input) {
  return defined({
    status: input.oneOf('status', NETWORK_STATUS_CHOICES),
    expires_at: input.clearable('until') === null ? null : input.time('until', 'future'),
  });
}
