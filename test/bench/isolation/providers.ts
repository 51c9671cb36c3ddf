import { PROPOSAL_LIMIT } from '../../../src/api/wording/drift-words.ts';
import type { Door } from '../connection.ts';
import { call, list, type Part, untilResponse } from './calls.ts';
import type { Fixture, Sample, Samples } from './sample.ts';

const MAX_OPEN = 1000;
const MAX_COMMENTS = 50;
const MAX_TAGS = 50;
/** Where the first network of a fake provider is. */
const LOCATION = { account: 'onprem:fake-1', region: 'region-1' } as const;

/** Operations that read or change a provider. The type `fake` runs inside the server, and `neighbor` reads the files of the site. */
export function providerSamples(part: Part): Samples {
  return { ...syncSamples(part), ...proposalSamples(part), ...realizationSamples(part) };
}

function addFake(door: Door, name: string, counts: Readonly<Record<string, number>>): Promise<void> {
  const settings = Object.fromEntries(Object.entries(counts).map(([setting, count]) => [setting, String(count)]));
  return door.post('/providers', { name, type: 'fake', settings, interval_seconds: 0 });
}

async function untilSynced(door: Door, provider: string): Promise<void> {
  await untilResponse(door, `/providers/${provider}/syncs`, (text) => !text.includes('"running"'));
  const [last] = await call<{ status: string }[]>(door, 'GET', `/providers/${provider}/syncs`);
  if (last?.status !== 'succeeded') throw new Error(`the sync did not succeed: ${JSON.stringify(last)}`);
}

async function sync(door: Door, provider: string): Promise<void> {
  await door.call('POST', `/providers/${provider}/sync`);
  await untilSynced(door, provider);
}

/** Also waits until the proposals of the provider have ended. */
async function remove(door: Door, provider: string): Promise<void> {
  await door.call('DELETE', `/providers/${provider}`);
  await untilResponse(
    door,
    `/proposals?provider=${provider}&status=pending,approved,running&limit=1`,
    (text) => text === '[]',
  );
}

function syncSamples(part: Part): Samples {
  const largest: Sample = {
    path: { provider: 'synced' },
    prepare: async (door) => void (await addFake(door, 'synced', { accounts: part(200), regions: 20, subnets: 50 })),
    cleanUp: (door) => remove(door, 'synced'),
  };
  // A sync rests as long as hooks keep coming.
  const syncing: Sample = { pauseMs: 250, finish: (door) => untilSynced(door, 'synced') };
  return {
    'POST /api/v1/providers/{provider}/test': [largest],
    'POST /api/v1/providers/{provider}/sync': [
      { ...largest, ...syncing },
      {
        ...largest,
        ...syncing,
        name: 'one long listing',
        prepare: async (door) =>
          void (await door.post('/providers', { name: 'synced', type: 'neighbor', interval_seconds: 0 })),
      },
    ],
  };
}

function proposalSamples(part: Part): Samples {
  const tags = Object.fromEntries(list(MAX_TAGS, (n) => [`tag-${n}`, 'value']));
  /** The keys of the subnets without a proposal. */
  let subnets: string[] = [];
  const subnetsOf = async (door: Door, provider: string) => {
    const path = `/discovery/resources?provider=${provider}&kind=subnet&limit=${MAX_OPEN}`;
    return (await call<{ key: string }[]>(door, 'GET', path)).map(({ key }) => key);
  };
  const request = (observation = subnets.pop()) => ({ kind: 'tag_subnet', observation, tags, dry_run: false });
  const propose = async (door: Door, observation?: string) => {
    const { proposal } = await call<{ proposal: { id: string } }>(door, 'POST', '/proposals', request(observation));
    return { proposal: proposal.id };
  };
  let next = '';
  /** The open proposals, with room for those of the samples. */
  const fixture: Fixture = {
    async setUp(door) {
      await addFake(door, 'reviewed', { regions: 20, subnets: 50 });
      await sync(door, 'reviewed');
      subnets = await subnetsOf(door, 'reviewed');
      next = subnets.pop() ?? '';
      for (let count = part(MAX_OPEN - 10); count > 0; count--) await propose(door);
      return undefined;
    },
    tearDown: (door) => remove(door, 'reviewed'),
  };
  const proposed: Sample = { fixture, prepare: (door) => propose(door) };
  const commented = async (door: Door) => {
    const { proposal } = await propose(door);
    for (let count = 1; count < MAX_COMMENTS; count++) await door.post(`/proposals/${proposal}/comments`, comment());
    return { proposal };
  };
  const comment = () => ({ text: 'x'.repeat(1000) });
  // A proposal fails when the settings of its provider change.
  const failed = async (door: Door) => {
    await addFake(door, 'retried', { accounts: 2 });
    await sync(door, 'retried');
    const { proposal } = await propose(door, (await subnetsOf(door, 'retried'))[0]);
    await addFake(door, 'retried', { accounts: 3 });
    await untilResponse(door, `/proposals/${proposal}`, (text) => text.includes('"status":"failed"'));
    return { proposal };
  };
  const path = '/api/v1/proposals/{proposal}';
  return {
    'GET /api/v1/proposals': [{ fixture, query: 'limit=10000' }],
    [`GET ${path}`]: [{ fixture, prepare: commented }],
    'POST /api/v1/proposals': [{ fixture, body: () => request(next) }],
    [`POST ${path}/approve`]: [{ ...proposed, isFromUser: true }],
    [`POST ${path}/reject`]: [{ ...proposed, isFromUser: true }],
    [`POST ${path}/withdraw`]: [proposed],
    [`POST ${path}/comments`]: [{ fixture, prepare: commented, body: comment }],
    [`POST ${path}/retry`]: [
      { fixture, prepare: failed, body: () => ({ dry_run: false }), cleanUp: (door) => remove(door, 'retried') },
    ],
  };
}

/** Each sample has a provider with one VPC, 10.1.0.0/21, in a VRF of the same name. */
function realizationSamples(part: Part): Samples {
  const connect = async (door: Door, provider: string) => {
    await addFake(door, provider, { subnets: 1 });
    await door.post('/drift/rules', { name: provider, provider, to_vrf: provider });
    await sync(door, provider);
  };
  const disconnect = async (door: Door, provider: string) => {
    await remove(door, provider);
    await door.call('DELETE', `/drift/rules/${provider}`);
  };
  const realized = async (door: Door) => {
    await connect(door, 'realized');
    await door.post('/policies', { name: 'realized', provider: 'realized', approvals: 'none' });
    const body = { cidr: '10.1.1.0/24', vrf: 'realized', realize: true, provider: 'realized', dry_run: false };
    const { id: network } = await call(door, 'POST', '/networks', body);
    await untilResponse(door, `/networks/${network}`, (text) => text.includes('"state":"realized"'));
    return { network };
  };
  const missing = async (door: Door) => {
    await connect(door, 'missing');
    const cidr = (n: number) => `10.1.${1 + Math.floor(n / 32)}.${(n % 32) * 8}/29`;
    const networks = list(part(PROPOSAL_LIMIT), (n) => ({ cidr: cidr(n), vrf: 'missing', ...LOCATION }));
    await door.post('/import', { networks });
    await sync(door, 'missing'); // a network is missing only from a listing that is newer
    return undefined;
  };
  const requireProposals = async (door: Door) => {
    const { length } = await call<object[]>(door, 'GET', '/proposals?provider=missing&limit=1000');
    await disconnect(door, 'missing');
    if (length !== part(PROPOSAL_LIMIT)) throw new Error(`it made ${length} proposals`);
  };
  return {
    'POST /api/v1/networks/{network}/decommission': [
      { prepare: realized, body: () => ({ dry_run: false }), cleanUp: (door) => disconnect(door, 'realized') },
    ],
    'POST /api/v1/drift/proposals': [
      { prepare: missing, body: () => ({ action: 'create_subnet', dry_run: false }), cleanUp: requireProposals },
    ],
  };
}
