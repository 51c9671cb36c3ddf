import type { Flag } from './parse/flag.ts';
import type { Input } from './parse/input.ts';
import type { Column } from './output/table.ts';

interface Quota {
  readonly addresses: number | null;
  readonly prefixes: number | null;
}

interface CallerQuota extends Quota {
  readonly requests: number | null;
}

export const QUOTA_FLAGS: readonly Flag[] = [
  { name: 'quota', kind: 'text', help: 'How many addresses it has at most, or none for any number' },
  { name: 'prefixes', kind: 'text', help: 'How many delegated prefixes; with --quota alone, it gets no prefix' },
];

export const REQUESTS_FLAG: Flag = {
  name: 'requests',
  kind: 'text',
  help: 'How many requests within a minute, except releases; counts where --limits does',
};

/** Undefined: without the flag; null: any number. */
export function quotaOf(input: Input): { readonly [name in keyof Quota]: number | null | undefined } {
  const most = (name: string) => (input.clearable(name) === null ? null : input.whole(name, 0, 1e15));
  return { addresses: most('quota'), prefixes: most('prefixes') };
}

export function requestsOf(input: Input): { readonly requests: number | null | undefined } {
  return { requests: input.clearable('requests') === null ? null : input.whole('requests', 1, 1e9) };
}

/** @param rank of all */
export function quotaColumns(rank: number): readonly Column<CallerQuota>[] {
  return [
    { name: 'addresses', head: 'Quota', rank, cell: ({ addresses }) => String(addresses ?? '') },
    { name: 'prefixes', head: 'Prefixes', rank, cell: ({ prefixes }) => String(prefixes ?? '') },
    { name: 'requests', head: 'Requests/min', rank, cell: ({ requests }) => String(requests ?? '') },
  ];
}

/** Empty: none. */
export function quotaText({ addresses, prefixes, requests = null }: Quota & Partial<CallerQuota>): string {
  const parts = [
    [addresses, 'addresses'],
    [prefixes, 'prefixes'],
    [requests, 'requests per minute'],
  ] as const;
  return parts.flatMap(([most, what]) => (most === null ? [] : [`${most} ${what}`])).join(', ');
}
