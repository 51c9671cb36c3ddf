// Converts the items of a host's list or offer, which are IDs or saved responses. They are read one by one, as the use case asks for them.
import { BulkItem } from '../../../api/schemas/allocations.ts';
import { LiveVm, type ReconcileRequest } from '../../../api/schemas/host-lists.ts';
import { addressField, invalid, timeField } from '../../../api/validation/fields.ts';
import { checker } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatAddress } from '../../../base/net/address.ts';
import type { ListEntry } from '../../../core/host-lists/request.ts';
import type { Labeled } from '../../../core/own-labels.ts';
import { attachedHostsOf } from '../../../core/pool/allocation/attachment-hosts.ts';
import { guestMetadataOf } from '../../../core/pool/network/metadata.ts';
import { importRowOf } from './allocation-body.ts';
import { validOf } from './json.ts';

type Saved = LiveVm & Readonly<Record<string, unknown>>;

/** All entries share their methods, because closures would take much of a long list's memory. */
interface SavedEntry extends ListEntry {
  readonly saved: Saved;
}

/** The fields that a repair takes from an entry. The others describe its network, which may have changed since. */
const KEPT = 'vm_id nic ip end_ip prefix hostname mac description tags labels role purpose environment aliases ptr';
const LIFETIMES = ['run', 'kept'] as const;
/** The advice to add a network leaves out longer values. */
const MAX_FLAG_LENGTH = 256;

const checkItem = checker(BulkItem);
const checkSaved = checker(LiveVm);

/** Reading the result throws PoolError `invalid_request` for an invalid entry. */
export function liveListOf({ live, complete }: ReconcileRequest): Iterable<string | ListEntry> {
  return {
    *[Symbol.iterator]() {
      for (const [index, item] of live.entries()) {
        if (typeof item === 'string') {
          yield item;
          continue;
        }

        const field = `live[${index}]`;
        if (!complete) {
          throw invalid(field, 'only a complete list may have objects: add "complete":true, or send the vm_id');
        }
        for (const saved of [item].flat()) yield* entriesIn(saved, field, saved.running === true);
      }
    },
  };
}

/** Skips whatever is not an allocation, because one damaged file must not keep the others from being repaired. */
export function* offeredEntriesOf(responses: readonly unknown[]): Iterable<string | ListEntry> {
  for (const response of responses) {
    const items = memberOf(response, 'results') ?? response;
    for (const item of Array.isArray(items) ? items : [items]) {
      try {
        yield* entriesIn(validOf(checkSaved(memberOf(item, 'allocation') ?? item)), '', false);
      } catch (error) {
        if (!(error instanceof PoolError)) throw error;
        // An offer ignores IDs. This one only counts as work, so that many damaged items cannot hold up other requests.
        yield '';
      }
    }
  }
}

function* entriesIn(response: Saved, field: string, isRunning: boolean) {
  // The response for several networks repeats its first address.
  for (const saved of [response, ...(response.addresses ?? [])] as Saved[]) {
    const { vm_id, nic = '', vrf, network_id, network, allocated_at, expires_at } = saved;
    if (vm_id === null) continue;

    const { family, value } = addressField(`${field}.ip`, saved.ip);
    const entry: SavedEntry = {
      owner: { vm_id, nic },
      ip: formatAddress(family, value),
      isRunning,
      isFloating: saved.floating === true,
      networkId: shortText(network_id),
      cidr: shortText(network),
      vrf,
      allocatedAt: allocated_at === undefined ? undefined : timeField(`${field}.allocated_at`, allocated_at),
      expiresAt: typeof expires_at === 'string' ? timeField(`${field}.expires_at`, expires_at) : undefined,
      note: typeof saved.recovery_note === 'string' ? saved.recovery_note : undefined,
      saved,
      details,
      networkFlags,
    };
    // A past allocation only says that its VM exists.
    yield typeof saved.released_at === 'string' ? vm_id : entry;
  }
}

function details(this: SavedEntry): ReturnType<ListEntry['details']> {
  const { saved } = this;
  const kept = Object.fromEntries(KEPT.split(' ').map((name) => [name, saved[name] || undefined]));
  const item = { ...validOf(checkItem(kept)), floating: saved.floating === true, primary: saved.primary === true };
  const { attributes, count, prefixLength } = importRowOf(item);

  const lifetime = LIFETIMES.find((each) => each === saved.lifetime);

  // A container runtime releases only an allocation without a host, so the repair must not give it one.
  const isHostless = typeof saved.host !== 'string' && attachedHostsOf(attributes.meta as Labeled).length > 0;
  return { attributes: { ...attributes, lifetime, ...(isHostless && { host: null }) }, count, prefixLength };
}

function networkFlags(this: SavedEntry): string[] {
  const { saved } = this;
  // If each VM has its own subnet, the gateway is that of the subnet.
  const shape = saved.subnet
    ? { subnet_length: saved.prefix_length }
    : { gateway: saved.gateway === null ? 'none' : saved.gateway };

  return Object.entries({ ...shape, ...guestMetadataOf(saved as object) }).flatMap(([name, value]) => {
    const flag = `--${name.replaceAll('_', '-')}`;
    if (value === true) return flag;
    const text = [value].flat().map(flagValueOf).join();
    return text === '' || text.length > MAX_FLAG_LENGTH ? [] : [flag, text];
  });
}

/** Formats a text, a number, or a route. */
function flagValueOf(value: unknown): string {
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  return ['to', 'via'].flatMap((name) => shortText(memberOf(value, name)) ?? []).join('=');
}

function memberOf(value: unknown, name: string): unknown {
  return (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];
}

function shortText(value: unknown): string | undefined {
  return typeof value === 'string' && value.length <= 64 ? value : undefined;
}
