import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError, type Client, type Network, type NetworkAllocation } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Command, Dialog, Field, Time } from '../parts.tsx';
import { addressesOf } from './addresses.ts';

interface FormProps {
  readonly client: Client;
  readonly allocations: readonly NetworkAllocation[];
  readonly onClose: () => void;
}

const HOUR_MS = 3_600_000;

/** Changes one after the other. Those that are gone are done: so it can be repeated after an error. */
async function each(
  allocations: readonly NetworkAllocation[],
  change: (allocation: NetworkAllocation) => Promise<unknown>,
): Promise<void> {
  for (const allocation of allocations) {
    try {
      await change(allocation);
    } catch (error) {
      if (!(error instanceof ApiError && error.code === 'allocation_not_found')) throw error;
    }
  }
}

const titleOf = (verb: string, [first, ...others]: readonly NetworkAllocation[]) =>
  others.length === 0 ? `${verb} ${first ? addressesOf(first) : ''}` : `${verb} ${others.length + 1} allocations`;

/** What a change does to each allocation. */
function Effects({
  of,
  effect,
}: {
  readonly of: FormProps['allocations'];
  readonly effect: (one: NetworkAllocation) => ComponentChildren;
}) {
  return (
    <ul class="effects">
      {of.map((allocation) => (
        <li key={allocation.id}>
          <span class="address">{addressesOf(allocation)}</span>
          <span class="text">{allocation.vm_id ?? allocation.hostname}</span>
          <small>{effect(allocation)}</small>
        </li>
      ))}
    </ul>
  );
}

export function Release({ client, allocations, onClose }: FormProps) {
  const ids = [...new Set(allocations.map(({ network_id }) => network_id))];
  const { value: networks = [] } = useLoaded(undefined, () => Promise.all(ids.map((id) => client.networks.get(id))), [
    client,
    ids.join(' '),
  ]);
  const [first] = allocations;
  return (
    <Dialog
      title={`${titleOf('Release', allocations)}?`}
      action="Release"
      isDangerous
      onClose={onClose}
      onSubmit={() => each(allocations, ({ id }) => client.allocations.release(id))}
    >
      <Effects
        of={allocations}
        effect={(allocation) => {
          const seconds = coolDownOf(networks, allocation);
          return seconds > 0 ? `free for others in ${durationOf(seconds)}` : 'free for others at once';
        }}
      />
      <Command method="POST" path={`/api/v1/allocations/${first?.id ?? ''}/release`} />
    </Dialog>
  );
}

/** Seconds: that of its pool, or else of its network. */
function coolDownOf(networks: readonly Network[], { network_id, pool }: NetworkAllocation): number {
  const network = networks.find(({ id }) => id === network_id);
  const own = network?.pools?.find(({ name }) => name === pool)?.cooldown_seconds;
  return own ?? network?.cooldown_seconds ?? 0;
}

function durationOf(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

export function Renew({ client, allocations, onClose }: FormProps) {
  const [hours, setHours] = useState('');
  const body = hours.trim() === '' ? undefined : { ttl_hours: Number(hours) };
  const [first] = allocations;
  return (
    <Dialog
      title={titleOf('Renew', allocations)}
      action="Renew"
      onClose={onClose}
      onSubmit={() => each(allocations, ({ id }) => client.allocations.renew(id, body))}
    >
      <Field label="Hours from now" value={hours} onInput={setHours} placeholder="as long as before" />
      <Effects
        of={allocations}
        effect={({ expires_at }) => (
          <>
            ends {expires_at !== null && <Time at={expires_at} />}
            {body && Number.isFinite(body.ttl_hours) && (
              <>
                → <Time at={new Date(new Date().getTime() + body.ttl_hours * HOUR_MS).toISOString()} />
              </>
            )}
          </>
        )}
      />
      <Command method="POST" path={`/api/v1/allocations/${first?.id ?? ''}/renew`} {...(body && { body })} />
    </Dialog>
  );
}

/** Adds a tag to several allocations. */
export function AddTag({ client, allocations, onClose }: FormProps) {
  const [text, setText] = useState('');
  const tag = text.trim();
  const tagsOf = ({ tags }: NetworkAllocation) => (tag === '' ? tags : [...new Set([...tags, tag])]);
  const [first] = allocations;
  return (
    <Dialog
      title={titleOf('Tag', allocations)}
      action="Add"
      onClose={onClose}
      onSubmit={() => each(allocations, (one) => client.allocations.update(one.id, { tags: tagsOf(one) }))}
    >
      <Field label="Tag" value={text} onInput={setText} placeholder="rack-7" isRequired />
      <Effects of={allocations} effect={(one) => tagsOf(one).join(', ')} />
      <Command
        method="PATCH"
        path={`/api/v1/allocations/${first?.id ?? ''}`}
        body={{ tags: first ? tagsOf(first) : [] }}
      />
    </Dialog>
  );
}
