import { blockKindOf, type Drift, type ObservedPrefix } from '../../drift/diff/drift.ts';
import { candidateNamesOf, labelsOf } from '../../drift/diff/naming.ts';
import type { Remedy } from '../../../observed/kind.ts';
import { PoolError } from '../../../../base/errors.ts';
import { MAX_LABELS, userLabelsOf } from '../../../../core/own-labels.ts';
import { type Cidr, contains, firstHost, lastAddress, lastHost, parseCidr } from '../../../../base/net/cidr.ts';
import {
  decideAddContainer,
  decideRemoveContainer,
  decideUpdateContainer,
} from '../../../../core/pool/decide/container.ts';
import { findNamesake } from '../../../../core/pool/decide/network-validation.ts';
import { decideAddNetwork, decideRemoveNetwork, decideUpdateNetwork } from '../../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import { violation } from '../../../../core/pool/rules/invariants.ts';
import type { MetadataChange } from '../../../../core/pool/network/metadata.ts';
import { AddressSpace } from '../../../../core/pool/address-space.ts';
import type { Block } from '../../../../core/pool/tree/tree.ts';
import { newId } from '../../../../core/engine/id.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import {
  decideLink,
  exclusionsOf,
  findLinkable,
  type Linkable,
  relink,
  type RemedyChange,
  statusFor,
  subnetReservationsOf,
  toRange,
  unlink,
} from './decide-link.ts';
import type { DriftOptions } from './options.ts';

/** The maximum length of a metadata value. */
const META_LENGTH = 64;

/** Decides remedies for networks and containers. It uses the current state, because the drift may be a few seconds old. */
export class BlockRemedies {
  readonly #options: DriftOptions;
  readonly #scope: Scope;
  readonly #origin: Origin;

  constructor(options: DriftOptions, scope: Scope, origin: Origin) {
    this.#options = options;
    this.#scope = scope;
    this.#origin = origin;
  }

  /** @returns undefined if the drift is resolved @throws PoolError if the change of the network or container is refused */
  decide(remedy: Remedy, drift: Drift): RemedyChange | undefined {
    const { desired, records } = this.#options;
    const { observation: seen, subject, link } = drift;
    if (remedy === 'unlink') requireWholeSite(this.#scope, 'links');
    if (remedy === 'import') {
      return this.#import(drift.prefixes ?? (seen ? [{ observation: seen, text: subject }] : []), drift.vrf);
    }

    const block = drift.block && desired.find(drift.block.id);
    if (!block) return undefined;
    const links = records.links.get(block.id) ?? [];
    const own = links.filter((each) => each.observation === link?.observation);
    if (link && own.length === 0) return undefined;

    if (remedy === 'unlink') {
      return {
        events: [],
        also: unlink(own, this.#origin),
        result: `Unlink ${nameOf(block)} from ${link?.resource_id ?? ''}`,
      };
    }

    if (drift.kind === 'missing') {
      const isBack = links.some((each) =>
        findLinkable(this.#options, each.observation)?.resource.cidrs.includes(subject),
      );
      return isBack
        ? undefined
        : { events: this.#remove(block), also: unlink(links, this.#origin), result: `Delete ${nameOf(block)}` };
    }

    const observation = findLinkable(this.#options, seen?.key);
    const cidr = drift.kind === 'in_use_but_free' ? block.cidrText : subject; // that kind's subject is not a CIDR
    if (!observation?.resource.cidrs.includes(cidr)) return undefined;
    return remedy === 'link'
      ? decideLink(this.#options, observation, block, this.#origin)
      : this.#correct(drift, observation, block);
  }

  /** Adds and links a network or container for each prefix. A prefix that already exists in the plan is only linked. */
  #import(prefixes: readonly ObservedPrefix[], vrf: string): RemedyChange {
    const { desired, pool, random, visibility } = this.#options;
    visibility.requireVrf(this.#scope, vrf);

    const names = new Set<string | undefined>();
    const changes = prefixes.flatMap(({ observation: { key }, text }): RemedyChange[] => {
      const observation = findLinkable(this.#options, key);
      const cidr = parseCidr(text);
      if (!cidr || !observation?.resource.cidrs.includes(text)) return [];

      const kind = blockKindOf(observation);
      const known = desired.findExact(kind, cidr, vrf);
      if (known) return [decideLink(this.#options, observation, known, this.#origin)];

      const id = newId('net', random);
      const name = this.#freeNames(observation, text, vrf).find((each) => !names.has(each));
      names.add(name);
      const meta = { ...placeOf(observation), labels: Object.fromEntries(labelsOf(observation.resource)) };
      const { gateway, reserved: excluded } = subnetReservationsOf(observation, cidr);
      const events =
        kind === 'container'
          ? decideAddContainer(pool, id, { cidr, vrf, name, meta }, this.#origin)
          : decideAddNetwork(
              pool,
              id,
              { cidr, vrf, name, meta, gateway, excluded, status: statusFor(observation) },
              this.#origin,
            );

      const result = `Add ${kind} ${text}${name === undefined ? '' : ` as ${name}`} to the VRF ${vrf}`;
      return [{ events, also: relink(this.#options, observation, id, this.#origin), result }];
    });

    const events = changes.flatMap((change) => change.events);
    if (changes.length > 1) refuseClash(events);
    return {
      events,
      also: changes.flatMap(({ also = [] }) => also),
      result: changes.map(({ result }) => result).join('. '),
    };
  }

  #correct({ kind, subject, link }: Drift, observation: Linkable, block: Block): RemedyChange | undefined {
    const relinked = () => relink(this.#options, observation, block.id, this.#origin);
    switch (kind) {
      case 'cidr_mismatch': {
        const cidr = parseCidr(subject);
        return cidr && subject !== block.cidrText ? this.#resize(observation, block, cidr, subject) : undefined;
      }
      case 'moved': {
        const meta = placeOf(observation);
        const result = `Move ${nameOf(block)} to ${[meta.account, meta.region].filter(Boolean).join(' ')}`;
        return { events: this.#update(block, { meta }), also: link ? [] : relinked(), result };
      }
      case 'name_mismatch': {
        const [name = null] = this.#freeNames(observation, subject, block.vrf, block);
        return { events: this.#update(block, { name }), result: `Rename ${nameOf(block)} to ${name ?? 'nothing'}` };
      }
      default: {
        const own = Object.entries(userLabelsOf(block.settings.meta)).filter(
          ([name]) => !link?.tag_names?.includes(name),
        );
        const labels = Object.fromEntries([...own, ...labelsOf(observation.resource)]);
        if (Object.keys(labels).length > MAX_LABELS) {
          const text = `The tags and labels of ${nameOf(block)} together exceed the limit of ${MAX_LABELS}: remove some labels`;
          throw new PoolError('invalid_request', text, { field: 'labels', network: block.id });
        }
        const events = this.#update(block, { meta: { labels } });
        const result = `Update the labels of ${nameOf(block)} from the tags`;
        return events.length === 0 ? undefined : { events, also: relinked(), result };
      }
    }
  }

  #resize(observation: Linkable, block: Block, cidr: Cidr, text: string): RemedyChange {
    const { pool, records, random, visibility } = this.#options;
    const origin = this.#origin;
    if (block.kind === 'container' || !contains(block.cidr, cidr)) visibility.requireVrf(this.#scope, block.vrf);
    const result = `Change ${nameOf(block)} to ${text}`;

    if (block.kind === 'network') {
      const { gateway: observed, reserved } = subnetReservationsOf(observation, cidr);
      const inside = exclusionsOf(block).flatMap(({ family, first, last }) => {
        const end = lastAddress(cidr);
        const range = { family, first: first > cidr.base ? first : cidr.base, last: last < end ? last : end };
        return range.first <= range.last ? [range] : [];
      });
      const isInside =
        block.gateway !== undefined && block.gateway >= firstHost(cidr) && block.gateway <= lastHost(cidr);
      const change =
        block.subnets && observed
          ? { cidr, excluded: [...inside, ...reserved, toRange(observed)] }
          : { cidr, gateway: observed ?? (isInside ? undefined : null), excluded: [...inside, ...reserved] };
      return { events: decideUpdateNetwork(pool, block, change, origin), result };
    }

    // A container's CIDR cannot be changed, so replace the container with a new one that has the same settings.
    const id = newId('net', random);
    const added = decideAddContainer(pool, id, { cidr, vrf: block.vrf }, origin);
    const events = [
      ...decideRemoveContainer(block, origin),
      ...added.map((event) => ({ ...event, ...block.settings })),
    ];
    const also = unlink(records.links.get(block.id) ?? [], origin);
    return { events, also: [...also, ...relink(this.#options, observation, id, origin)], result };
  }

  #update(block: Block, spec: { readonly name?: string | null; readonly meta?: MetadataChange }): PoolEvent[] {
    const { pool } = this.#options;
    return block.kind === 'network'
      ? decideUpdateNetwork(pool, block, spec, this.#origin)
      : decideUpdateContainer(pool, block, spec, this.#origin);
  }

  /** Refuses to remove a network that has allocations. */
  #remove(block: Block): PoolEvent[] {
    const { keepDeletedMs } = this.#options;
    return block.kind === 'network'
      ? decideRemoveNetwork(block, false, this.#origin, Infinity, keepDeletedMs)
      : decideRemoveContainer(block, this.#origin, keepDeletedMs);
  }

  /** Returns the candidate names for a resource that no other network or container uses, best first. */
  #freeNames(observation: Linkable, cidr: string, vrf: string, own?: Block): string[] {
    return candidateNamesOf(observation, cidr).filter((name) => !findNamesake(this.#options.pool, own, vrf, name));
  }
}

/** Refuses additions that overlap each other. Each was checked only against the plan, and a provider may report overlapping subnets. */
function refuseClash(events: readonly PoolEvent[]): void {
  const added = new AddressSpace();
  for (const event of events) {
    if (event.type !== 'network_added' && event.type !== 'container_added') continue;
    if (violation(added, event) !== undefined) {
      const text = `${event.cidr} overlaps another part of its observed network: map that network to a VRF (ippool mapping set), and import each part`;
      throw new PoolError('network_overlap', text, { cidr: event.cidr });
    }
    added.apply(event);
  }
}

function placeOf({ account, region }: Linkable): MetadataChange {
  const fitting = (text: string) => (text.length > META_LENGTH ? null : text);
  return { account: fitting(account), ...(region !== '' && { region: fitting(region) }) };
}

function nameOf({ kind, cidrText }: Block): string {
  return `${kind} ${cidrText}`;
}
