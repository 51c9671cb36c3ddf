import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, type NetworkAllocation } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Pending } from '../parts.tsx';
import { formatAllocation } from './addresses.ts';
import { allocationNameOf } from './name.tsx';

/** How long the user must pause typing before a dry run is sent, in milliseconds. */
const PAUSE_MS = 300;

/** Debounces a text: the result changes only after the text has stayed the same for {@link PAUSE_MS}. */
export function useSettled(text: string, first = text): string {
  const [settled, settle] = useState(first);
  useEffect(() => {
    const timer = setTimeout(() => settle(text), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

interface DryRunProps {
  readonly of: readonly NetworkAllocation[];
  /** The form's input. The dry run is repeated when it changes. */
  readonly input?: string;
  /** Sends the dry run for one allocation, and returns a description of its result. */
  readonly effect: (allocation: NetworkAllocation) => Promise<ComponentChildren>;
}

/** What a change would do to each allocation, or why the service would refuse it. */
export function DryRun({ of, input = '', effect }: DryRunProps) {
  const settled = useSettled(input);
  const load = async () => {
    const effects: ComponentChildren[] = [];
    // The requests are sent one at a time, because 200 at once would delay the requests of hooks.
    for (const allocation of of) effects.push(await effect(allocation).catch(refusalOf));
    return { input, effects };
  };
  const { value, error } = useLoaded(undefined, load, [settled]);
  if (value?.input !== input) return <Pending error={error} />;
  return (
    <ul class="effects" tabIndex={0} aria-label="What would happen">
      {of.map((allocation, index) => (
        <li key={allocation.id}>
          <span class="address">{formatAllocation(allocation)}</span>
          <span class="text">{allocationNameOf(allocation)}</span>
          <small>{value.effects[index]}</small>
        </li>
      ))}
    </ul>
  );
}

/** Whether an error says that the allocation no longer exists. */
export function isGone(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'allocation_not_found';
}

function refusalOf(error: unknown): ComponentChildren {
  if (isGone(error)) return 'has ended already';
  if (error instanceof ApiError) return <strong class="refused">{error.message}</strong>;
  throw error;
}
