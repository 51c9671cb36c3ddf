import type { Resource } from '../../../observed/resource.ts';
import { HOUR_MS } from '../../../../base/time-units.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { Capability, ListingRequest, Provider, ProviderContext } from '../provider.ts';
import type { FakeRequest, FakeSite } from './site.ts';
import { fakeWriter } from './writer.ts';

/** How long a checkpoint is valid, by the site's clock; milliseconds. */
const CHECKPOINT_MS = HOUR_MS;

/** Creates a provider that reads and changes a fake site, in the same way as the other providers use a real cloud. */
export function fakeProvider(
  site: FakeSite,
  context: ProviderContext,
  capabilities: readonly Capability[] = ['networks', 'subnets', 'addresses', 'vms'],
): Provider {
  /** How far the site's clock is ahead of ours, according to the last response. The AWS SDK corrects clock skew in the same way. */
  let offsetMs = 0;

  const send = <T>(request: Omit<FakeRequest, 'time'>, signal: AbortSignal, respond: () => T): Promise<T> =>
    context.call(request.operation, signal, async () => {
      await new Promise(setImmediate); // as over a network, the response comes in another turn of the event loop
      const time = context.now() + offsetMs;
      offsetMs = site.time() - context.now();
      await site.receive({ ...request, time });
      return respond();
    });

  async function* list<R extends Resource>(operation: string, kind: R['kind'], listing: ListingRequest) {
    const { account, region, signal } = listing;
    let { checkpoint } = listing;
    do {
      const [number, after] = checkpoint === undefined ? [0] : parseCheckpoint(checkpoint, site.time());
      const request = { operation, account, region, after };
      const page = await send(request, signal, () => site.page(listing, kind, number, after));
      checkpoint = page.checkpoint === undefined ? undefined : `${site.time()} ${number + 1} ${page.checkpoint}`;
      const resources = page.resources.filter((resource) => resource.kind !== 'subnet' || resource.cidrs.length > 0);
      yield { ...page, resources: resources as R[], checkpoint };
    } while (checkpoint !== undefined);
  }

  return {
    name: 'fake',
    capabilities,
    validate: (signal) => send({ operation: 'GetCaller' }, signal, () => 'a reader of a fake site'),
    async *accounts(signal) {
      yield* await send({ operation: 'ListAccounts' }, signal, () => site.accounts);
    },
    listNetworks: (listing) => list('ListNetworks', 'network', listing),
    listSubnets: (listing) => list('ListSubnets', 'subnet', listing),
    listAddresses: (listing) => list('ListAddresses', 'address', listing),
    ...(capabilities.includes('vms') && { listVms: (listing) => list('ListVms', 'vm', listing) }),
    ...(capabilities.includes('events') && { waitForChanges: (signal) => site.changes(signal) }),
    writer: fakeWriter(site, ({ account, region }, signal) =>
      send({ operation: 'GetSubnet', account, region }, signal, () => site.control.read({ account, region })),
    ),
  };
}

function parseCheckpoint(checkpoint: string, now: number): [number: number, after?: string] {
  const [, time, number, after = ''] = /^(\d+) (\d+) (.*)$/s.exec(checkpoint) ?? [];
  if (time === undefined || now - Number(time) > CHECKPOINT_MS) {
    throw new ProviderError('gone', 'The checkpoint has expired');
  }
  return [Number(number), after];
}
