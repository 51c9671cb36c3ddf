import { isRenumberingSet, type Renumbering } from '../../../../core/renumbering/events.ts';
import type { NetworkUpdated } from '../../../../core/pool/events/events.ts';
import { type NetworkSettings, networkSettingsOf } from '../../../../core/pool/network/network-settings.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { isPoolEvent } from '../../../../core/pool/reducer.ts';
import type { DomainEvent } from '../../../../core/store/reducers.ts';
import { networkIdsOf } from '../../../../core/engine/commit/network-events.ts';

interface Followed {
  readonly essentials: string;
  /** The renumbering of this network into another one. */
  readonly renumbering: Renumbering | undefined;
}

/** Recognizes the events of a served network that need not disconnect its agents: cosmetic edits, and the progress of a renumbering. */
export class NetworkEdits {
  /** By the ID of the network. */
  readonly #followed = new Map<string, Followed>();

  follow({ id, cidrText, gatewayText, settings }: Network, renumbering: Renumbering | undefined): void {
    if (this.#followed.has(id)) return;
    const essentials = essentialsOf({ ...settings, cidr: cidrText, gateway: gatewayText ?? null });
    this.#followed.set(id, { essentials, renumbering });
  }

  /** Returns the IDs of the networks that an event changes in a way that may matter to agents, and stops following those networks. */
  affectedBy(event: DomainEvent): string[] {
    if (this.#isMinor(event)) return [];
    const ids = networkIdsOf(event);
    for (const id of ids) this.#followed.delete(id);
    return ids;
  }

  clear(): void {
    this.#followed.clear();
  }

  #isMinor(event: DomainEvent): boolean {
    if (isRenumberingSet(event)) {
      const before = this.#followed.get(event.source)?.renumbering;
      return before?.target === event.target && before.status === event.status;
    }
    if (!isPoolEvent(event) || event.type !== 'network_updated') return false;
    return this.#followed.get(event.network)?.essentials === essentialsOf(event);
  }
}

/** Serializes the settings that matter to agents. It lists the settings to ignore, so that a new setting reaches agents by default. */
function essentialsOf({
  cidr,
  gateway,
  ...settings
}: NetworkSettings & Pick<NetworkUpdated, 'cidr' | 'gateway'>): string {
  const { labels, ...meta } = settings.meta ?? {};
  return JSON.stringify({
    cidr,
    gateway,
    ...networkSettingsOf({ ...settings, meta }),
    description: undefined,
    tags: undefined,
    retired: undefined,
  });
}
