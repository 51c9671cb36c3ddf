import type { Flag } from '../parse/flag.ts';
import type { Input } from '../parse/input.ts';
import type { OutputColumn } from '../output/table.ts';

interface Quota {
  readonly addresses: number | null;
  readonly prefixes: number | null;
}

interface CallerQuota extends Quota {
  readonly requests: number | null;
}

export const QUOTA_FLAGS: readonly Flag[] = [
  { name: 'quota', kind: 'text', help: 'Maximum number of addresses, or none for no limit' },
  {
    name: 'prefixes',
    kind: 'text',
    help: 'Maximum number of delegated prefixes; with only --quota, no prefix is allowed',
  },
];

export const REQUESTS_FLAG: Flag = {
  name: 'requests',
  kind: 'text',
  help: 'Maximum requests per minute, not counting releases; needs serve --limits',
};

/** Reads --quota and --prefixes. A value is undefined if its flag is absent, and null for "no limit". */
export function readQuotaFlags(input: Input): { readonly [name in keyof Quota]: number | null | undefined } {
  const most = (name: string) => (input.clearable(name) === null ? null : input.whole(name, 0, 1e15));
  return { addresses: most('quota'), prefixes: most('prefixes') };
}

export function readRequestsFlag(input: Input): { readonly requests: number | null | undefined } {
  return { requests: input.clearable('requests') === null ? null : input.whole('requests', 1, 1e9) };
}

/** Returns the table columns of a quota, all with the same `rank`. */
export function quotaColumns(rank: number): readonly OutputColumn<CallerQuota>[] {
  return [
    { name: 'addresses', head: 'Quota', rank, cell: ({ addresses }) => String(addresses ?? '') },
    { name: 'prefixes', head: 'Prefixes', rank, cell: ({ prefixes }) => String(prefixes ?? '') },
    { name: 'requests', head: 'Requests/min', rank, cell: ({ requests }) => String(requests ?? '') },
  ];
}

/** Describes a quota. Returns an empty string if it sets no limit. */
export function quotaText({ addresses, prefixes, requests = null }: Quota & Partial<CallerQuota>): string {
  const parts = [
    [addresses, 'addresses'],
    [prefixes, 'prefixes'],
    [requests, 'requests per minute'],
  ] as const;
  return parts.flatMap(([most, what]) => (most === null ? [] : [`${most} ${what}`])).join(', ');
}
