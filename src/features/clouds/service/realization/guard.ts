import type { ProposalTable } from '../../drift/proposals/table.ts';
import type { RealizationRemoved, StoredRealization } from '../../drift/realizations/events.ts';
import { isRealizationUnderWay, mayExist, subnetOf } from '../../drift/realizations/realization.ts';
import { isRealizationEvent, subnetKey } from '../../drift/realizations/table.ts';
import type { DriftRecords } from '../../../observed/records/records.ts';
import type { ObservedState } from '../../../observed/resource.ts';
import { PoolError } from '../../../../base/errors.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import { parseRange } from '../../../../base/net/range.ts';
import type { NetworkUpdated, PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { Decision } from '../../../../core/engine/commit/decision.ts';
import { isLimited, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { CoreState } from '../../../../core/engine/state.ts';

interface GuardOptions {
  readonly table: ProposalTable;
  readonly observed: ObservedState;
  readonly records: DriftRecords;
}

/** The change to a network that is refused, and what to do instead. */
type Refusal = readonly [change: string, remedy: string];

/**
 * Keeps realized networks consistent with their subnets. It checks events instead of requests, so that no way of changing a network,
 * present or future, can bypass it.
 */
export class RealizationGuard {
  readonly #state: CoreState;
  readonly #options: GuardOptions;

  constructor(state: CoreState, options: GuardOptions) {
    this.#state = state;
    this.#options = options;
  }

  /**
   * Checks a decision, and adds events that remove the realizations of the networks that it deletes. A network whose realization the
   * decision itself changes is not checked.
   *
   * @throws PoolError `network_realized`
   */
  permit<T>(scope: Scope, decision: Decision<T>): Decision<T> {
    const { realizations, open } = this.#options.table;
    if (realizations.all.size + open.size === 0) return decision;
    const { events, also = [] } = decision;
    const own = new Set(also.flatMap((event) => (isRealizationEvent(event) && 'block' in event ? event.block : [])));
    const others = events.filter((event) => 'network' in event && !own.has(event.network));
    this.check(scope, others);
    const ended = others.flatMap((event): RealizationRemoved[] => {
      if (event.type !== 'network_removed' || !realizations.all.has(event.network)) return [];
      const { network: block, at, actor, request_id } = event;
      return [{ type: 'realization_removed', block, at, actor, request_id }];
    });
    return ended.length === 0 ? decision : { ...decision, also: [...also, ...ended] };
  }

  /** @throws PoolError `network_realized` for events that would make a network inconsistent with its subnet */
  check(scope: Scope, events: readonly PoolEvent[]): void {
    const { pool } = this.#state;
    const { table } = this.#options;
    for (const event of events) {
      if (event.type === 'network_added' && event.restored) this.#refuseDoomed(scope, event.network);
      // A large network is emptied in several commits, so the first of them must already be refused.
      const isEmptying = event.type === 'ip_released' && event.reason === 'network_removed' && event === events.at(-1);
      const isChange =
        event.type === 'network_updated' || event.type === 'network_removed' || event.type === 'networks_reshaped';
      if (!isEmptying && !isChange) continue;
      for (const id of [event.network, ...(('merged' in event && event.merged) || [])]) {
        const realization = table.realizations.all.get(id);
        const network = pool.find(id);
        const refusal = realization && network && this.#judge(realization, network, event);
        if (refusal) throw refused(scope, id, `is realized at the provider ${realization.provider}`, refusal);
      }
    }
  }

  #judge(realization: StoredRealization, network: Network, event: PoolEvent): Refusal | undefined {
    const { id } = network;
    if (event.type === 'network_updated') return this.#judgeUpdate(realization, network, event);
    if (event.type === 'networks_reshaped') return ['be split, merged, or moved', `first ${letGo(id)}`];
    if (!mayExist(this.#options.observed, realization, network.cidrText)) return undefined;
    const remedy =
      realization.phase === 'deleting' && isRealizationUnderWay(realization)
        ? `it is deleted when the proposal ${realization.proposed_in} is done`
        : `delete both (POST /api/v1/networks/${id}/decommission, or ippool network decommission ${id}), or ${letGo(id)}`;
    return ['be deleted or replaced without its subnet', remedy];
  }

  #judgeUpdate(realization: StoredRealization, network: Network, event: NetworkUpdated): Refusal | undefined {
    const { id, settings, cidrText } = network;
    if (settings.drain && !event.drain && realization.phase !== 'realized') {
      const remedy =
        realization.phase === 'creating' && isRealizationUnderWay(realization)
          ? `it becomes active when the proposal ${realization.proposed_in} is done`
          : `realize it again ("realize":true, or ippool network update ${id} --realize), or ${letGo(id)}`;
      return ['be made active yet', remedy];
    }

    if (!mayExist(this.#options.observed, realization, cidrText)) return undefined;
    const { cidr = cidrText } = event;
    if (cidr !== cidrText) {
      if (this.#hasCidr(realization, cidr)) return undefined;
      return ['change its CIDR', `change the subnet first, and then the plan (ippool drift correct), or ${letGo(id)}`];
    }

    const moved = (['account', 'region'] as const).find(
      (name) => event.meta?.[name] !== settings.meta?.[name] && ![event.meta?.[name], ''].includes(realization[name]),
    );
    if (moved) return [`change its ${moved}`, `first ${letGo(id)}`];

    const now = { ...settings, gateway: network.gatewayText };
    const next = { ...event, gateway: event.gateway === undefined ? now.gateway : event.gateway };
    const freed = realization.reserved.filter((ip) => isWithheld(ip, now) && !isWithheld(ip, next));
    return freed.length === 0
      ? undefined
      : ['allocate addresses that the provider reserves', `exclude ${freed.join(', ')}`];
  }

  /** Whether the subnet already has this CIDR at the provider, in which case the change only brings the plan up to date. */
  #hasCidr(realization: StoredRealization, cidr: string): boolean {
    const id = realization.phase === 'realized' ? subnetOf(realization) : undefined;
    const resource = id && this.#options.observed.find(subnetKey(id))?.resource;
    return resource !== undefined && 'cidrs' in resource && resource.cidrs.includes(cidr);
  }

  /** Refuses to restore a deleted network while an open proposal would delete the subnet that the network is linked to. */
  #refuseDoomed(scope: Scope, id: string): void {
    const { records, table } = this.#options;
    const keys = records.links.get(id)?.map(({ observation }) => observation) ?? [];
    if (keys.length === 0) return;

    for (const { made } of table.open.values()) {
      if (made.action.kind !== 'delete_subnet' || !keys.includes(subnetKey(made.action))) continue;
      const remedy = `first withdraw the proposal ${made.proposal}`;
      throw refused(scope, id, 'has a subnet that is about to be deleted', ['be restored', remedy]);
    }
  }
}

/** Whether an address is excluded or is the gateway, which keeps it from being allocated. */
export function isWithheld(ip: string, settings: { excluded: readonly string[]; gateway: string | null | undefined }) {
  const value = parseAddress(ip)?.value ?? -1n;
  const ranges = settings.excluded.flatMap((text) => parseRange(text) ?? []);
  return settings.gateway === ip || ranges.some(({ first, last }) => first <= value && value <= last);
}

function letGo(id: string): string {
  return `stop managing the subnet ("realize":false, or ippool network update ${id} --no-realize)`;
}

/** Builds the error. For a limited scope, the message reveals nothing about providers and proposals. */
function refused(scope: Scope, network: string, fact: string, [change, remedy]: Refusal): PoolError {
  const text = isLimited(scope)
    ? `Network ${network} is managed by the operators of this site; ask one of them to make this change`
    : `Network ${network} ${fact}, and cannot ${change}: ${remedy}`;
  return new PoolError('network_realized', text, { network });
}
