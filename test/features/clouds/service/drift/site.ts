import assert from 'node:assert/strict';
import type { Drift, RemedyReport } from '../../../../../src/api/schemas/drift.ts';
import type { ProviderEvent } from '../../../../../src/features/observed/events.ts';
import { observationKey } from '../../../../../src/features/observed/key.ts';
import type {
  ObservedAddress,
  ObservedNetwork,
  ObservedSubnet,
  Resource,
} from '../../../../../src/features/observed/resource.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import type { AppOptions } from '../../../../support/app.ts';
import { startSite } from '../../../../support/site.ts';

export const NORTH = { provider: 'aws', account: 'aws:1', region: 'north' };
export const MAC = '52:54:00:00:00:01';
export const OTHER_MAC = '52:54:00:00:00:02';

export function vpc(cidr: string, more: Partial<ObservedNetwork> = {}): ObservedNetwork {
  return { kind: 'network', id: 'vpc', cidrs: [cidr], ...more };
}

export function subnet(id: string, cidr: string, more: Partial<ObservedSubnet> = {}): ObservedSubnet {
  return { kind: 'subnet', id, name: id, network: 'vpc', cidrs: [cidr], ...more };
}

export function address(ip: string, more: Partial<ObservedAddress> = {}): ObservedAddress {
  return { kind: 'address', id: ip, ip, source: 'interface', network: 'vpc', ...more };
}

export const keyOf = ({ kind, id }: Resource, place = NORTH) => observationKey(place.provider, place, kind, id);

/** The service in this process, to which a test commits what a sync would. */
export async function startDriftSite(options: AppOptions = {}) {
  const { store = new MemoryStore() } = options;
  const site = await startSite({ ...options, store });
  const commit = (events: readonly ProviderEvent[]) => store.commit(events);
  const drifts = async (query = '') => {
    const { body, status, text } = await site.get<Drift[]>(`/drift${query}`);
    assert.equal(status, 200, text);
    return body;
  };
  const remedy = async (body: object, query = '') => {
    const response = await site.post<RemedyReport>(`/drift/remedies${query}`, body);
    assert.equal(response.status, 200, response.text);
    return response.body;
  };
  return {
    ...site,
    list: drifts,
    remedy,
    apply: (name: string, query = '') => remedy({ remedy: name, dry_run: false }, query),
    /** Each open drift as its kind and subject, in the order of the list. */
    lines: async (query = '') => (await drifts(query)).map(({ kind, subject }) => `${kind} ${subject}`),
    /** Reports resources, and completes the listings of their place. */
    see: (resources: readonly Resource[], place = NORTH) => {
      const { provider, account, region } = place;
      const at = site.clock.now;
      const kinds = ['network', 'subnet', 'address'] as const;
      return commit([
        { type: 'provider_set', provider, provider_type: 'push', settings: {}, at, actor: 'test', request_id: 'r' },
        ...resources.map((resource): ProviderEvent => {
          return { type: 'resources_observed', ...place, at, kind: resource.kind, resources: [resource] };
        }),
        {
          type: 'listings_completed',
          provider,
          at,
          accounts: [account],
          regions: [region],
          kinds,
          sync: 1,
          listed_at: at,
        },
      ]);
    },
    miss: ({ kind, id }: Resource, place = NORTH) =>
      commit([{ type: 'resources_missed', ...place, at: site.clock.now, kind, ids: [id] }]),
    /** The network that has an address. */
    networkAt: (ip: string, vrf = 'default') => site.pool.networksAt(ip, vrf)[0] ?? assert.fail(`no network has ${ip}`),
  };
}
