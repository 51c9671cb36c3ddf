import { MAX_KNOWN } from '../../../src/api/schemas/hosts.ts';
import { formatAddress } from '../../../src/base/net/address.ts';
import { JOB_NAMES } from '../../../src/features/ipam/reports/jobs.ts';
import type { Door } from '../connection.ts';
import { type Part, untilResponse } from './calls.ts';
import { CLUSTER_ONLY, type Fixture, type PathValues, type Sample, type Samples } from './sample.ts';

const LINES = 'application/x-ndjson';
/** The length of the longest page. */
const PAGE = 'limit=10000';

/** The console's searches: a text in no VM and in all, addresses, and the DNS name and the MAC, whose prefilters are the weakest. */
const SEARCHES = ['none', 'vm', '64.', '0.0.0.0/0', 'vm.example.net', '52-54-00-ff-ff-00'].map(
  (text) => `search=${text}`,
);

const queries = (...texts: string[]): Sample[] => texts.map((query) => (query === '' ? {} : { name: query, query }));

/** Sends a request. @returns a member of the response, or of its first entry */
async function member(door: Door, name: string, method: string, path: string, body?: object): Promise<string> {
  const text = String(await door.call(method, path, body && JSON.stringify(body)));
  const [first] = [JSON.parse(text) as Record<string, string>].flat();
  return first?.[name] ?? 'unknown';
}

/**
 * The most expensive requests to operations that read, and to background jobs. Most filters match nothing, so that the server
 * has to look at everything.
 */
export function readsOf(part: Part): Samples {
  const spare = { network: 'spare' };
  const all = { network: 'all' };

  const observe = async (door: Door): Promise<PathValues> => {
    const subnet = (n: number) => {
      const cidr = `${formatAddress(4, 0x4000_0000n + BigInt(n * 256))}/${24 + (n % 2)}`;
      return { kind: 'subnet', id: `subnet-${n}`, network: 'vpc', cidrs: [cidr] };
    };
    const listings = [
      { kind: 'network', complete: true, resources: [{ kind: 'network', id: 'vpc', cidrs: ['64.0.0.0/4'] }] },
      { kind: 'subnet', complete: true, resources: Array.from({ length: part(50_000) }, (_, n) => subnet(n)) },
    ];
    await door.post('/discovery/observations', { provider: 'cloud', listings });
    return { provider: 'cloud' };
  };
  const observed: Sample = { fixture: { setUp: observe, tearDown: (door) => door.call('DELETE', '/providers/cloud') } };
  const ofObserved = (parameter: string, name: string, list: string): Sample => ({
    ...observed,
    prepare: async (door) => ({ [parameter]: await member(door, name, 'GET', list) }),
  });

  const plan: Fixture = {
    async setUp(door) {
      const requirements = [{ name: 'read', prefix_length: 26, count: part(10_000) }];
      return { plan: await member(door, 'id', 'POST', '/plans?save=true', { container: 'spare', requirements }) };
    },
    tearDown: (door, path) => door.call('DELETE', `/plans/${path.plan}`),
  };

  const fenced: Sample = {
    async prepare(door) {
      const hosts = ['fenced-1', 'fenced-2'];
      for (const host of hosts) await door.call('PUT', `/hosts/${host}`, JSON.stringify({ bindings: [] }));
      await door.call('PUT', '/fenced-groups/reader', JSON.stringify({ hosts, vms: [] }));
      return { group: 'reader' };
    },
  };

  const registered: Sample = {
    async prepare(door) {
      await door.call('PUT', '/hosts/reader', JSON.stringify({ bindings: [{ networks: ['large'] }] }));
      return { host: 'reader' };
    },
    async cleanUp(door) {
      await door.call('POST', '/hosts/reader/declare-dead?force=true');
      await door.call('DELETE', '/hosts/reader');
    },
  };

  const renumbering: Fixture = {
    async setUp(door) {
      await door.post('/networks', { cidr: '13.0.0.0/10', name: 'renumbered' });
      await door.post('/networks/large/renumbering', { to: 'renumbered' });
      await door.call('PATCH', '/networks/large/renumbering', JSON.stringify({ status: 'paused' }));
      return undefined;
    },
    async tearDown(door) {
      await door.call('POST', '/networks/large/renumbering/abort');
      await untilResponse(door, '/networks/large/renumbering', (text) => text.includes('"aborted"'));
      await door.call('DELETE', '/networks/large/renumbering');
      await door.call('DELETE', '/networks/renumbered?force=true&purge=true');
    },
  };

  return {
    'GET /api/v1/ip/allocations': queries('network=large', 'network=large&vm_id_prefix=none'),
    'GET /api/v1/ip/stats': [{ query: 'network=large' }],
    'GET /api/v1/ip/{vm_id}': [{ query: 'network=large' }],
    'GET /api/v1/networks': queries(
      `tree=true&sort=name&${PAGE}`,
      'tree=true&sort=-created_at',
      '',
      'stats=true',
      'label=none',
      'within=64.0.0.0/4',
      'deleted=true',
      'tree=true',
      'tree=true&stats=true&free_ranges=true',
      'tree=true&search=none',
      'tree=true&stats=true&sort=-allocated_ips',
    ),
    'GET /api/v1/networks/{network}': [{}, { name: 'container', path: all }],
    'GET /api/v1/networks/{network}/stats': [{ query: 'free_ranges=true' }],
    'GET /api/v1/networks/{network}/children': [{ path: all }],
    'GET /api/v1/networks/{network}/blocks': [{ path: all }, { name: 'free', path: spare, query: 'prefix_length=24' }],
    'GET /api/v1/networks/{network}/map': queries('', 'by=age'),
    'GET /api/v1/networks/{network}/usage': [{ query: 'include=forecast' }],
    'GET /api/v1/networks/{network}/reservations/{reservation}': [
      {
        prepare: async (door) => ({
          reservation: await member(door, 'id', 'POST', '/networks/large/reservations', {
            range: '10.95.0.1',
            reason: 'benchmark',
          }),
        }),
        cleanUp: (door, { reservation }) => door.call('DELETE', `/networks/large/reservations/${reservation}`),
      },
    ],
    'GET /api/v1/networks/{network}/renumbering': [{ fixture: renumbering }],
    'GET /api/v1/networks/{network}/renumbering/addresses': [{ fixture: renumbering }],
    'GET /api/v1/plans': [{ fixture: plan }],
    'GET /api/v1/plans/{plan}': [{ fixture: plan }],
    'GET /api/v1/search': queries('q=vm-8', 'q=none', 'q=64.0.0.0/4', 'q=52:54:00:ff:ff:ff', 'q=64.1.'),
    'GET /api/v1/allocations': [
      ...queries(
        PAGE,
        'vm_id=none',
        'search=none',
        'mac=52:54:00:ff:ff:ff',
        'expires_within=60',
        'status=all&vm_id=none',
      ),
      ...queries(...SEARCHES.map((search) => `${search}&${PAGE}`)),
      { name: 'as lines', query: `limit=${part(200_000)}`, accept: LINES },
    ],
    'GET /api/v1/allocations/{id}': [
      { prepare: async (door) => ({ id: await member(door, 'id', 'GET', '/allocations?network=large&limit=1') }) },
    ],
    'GET /api/v1/vms': [
      ...queries(PAGE, 'host=none', 'network=large', 'sort=name&limit=100'),
      ...queries(...SEARCHES.map((search) => `${search}&sort=name&limit=200`), `search=vm&sort=name&${PAGE}`),
    ],
    'GET /api/v1/vms/{vm_id}/why': [{}],
    'GET /api/v1/vms/{vm_id}/config': [{ query: 'format=env' }],
    'GET /api/v1/fenced-groups': [fenced],
    'GET /api/v1/fenced-groups/{group}': [fenced],
    'GET /api/v1/filter-exemptions': [registered],
    'GET /api/v1/hypervisors': [registered],
    'GET /api/v1/hosts': [registered],
    'GET /api/v1/hosts/{host}': [registered],
    'GET /api/v1/hosts/{host}/join': [registered],
    'GET /api/v1/hosts/{host}/feed': [{ ...registered, until: '"complete":true' }],
    'POST /api/v1/hosts/{host}/feed': [
      {
        ...registered,
        body: () => ({ known: Array.from({ length: MAX_KNOWN }, (_, n) => n.toString(16).padStart(16, '0')) }),
        until: '"complete":true',
      },
    ],
    'GET /api/v1/hosts/{host}/vms/{vm_id}': [registered],
    'GET /api/v1/audit': queries(PAGE, 'user=none'),
    'GET /api/v1/history': queries('ip=10.64.0.3', 'vm_id=large-vm-0'),
    'GET /api/v1/events': queries(PAGE, 'type=network_removed'),
    'GET /api/v1/activity': [{ accept: 'text/event-stream' }],
    'GET /api/v1/summary': queries('', 'label=none', 'vms=true'),
    'GET /api/v1/usage': [
      { name: 'by=network', query: `from=${new Date().toISOString()}&step=week` },
      ...queries('by=vrf'),
    ],
    'GET /api/v1/check': queries('', 'network=all'),
    'GET /api/v1/export': queries('', 'vrf=default', 'network=net-0'),
    'GET /api/v1/backup': [{ query: 'history=false' }],
    'GET /api/v1/accounts/{account}': [
      {
        prepare: async (door) => ({ account: await member(door, 'key', 'POST', '/accounts', { key: 'aws:1' }) }),
        cleanUp: (door) => door.call('DELETE', '/accounts/aws:1'),
      },
    ],
    'GET /api/v1/providers/{provider}': [observed],
    'GET /api/v1/providers/{provider}/syncs': [observed],
    'GET /api/v1/providers/{provider}/listings': [observed],
    'GET /api/v1/providers/{provider}/limits': [observed],
    'GET /api/v1/discovery/resources': [{ ...observed, query: PAGE }],
    'GET /api/v1/discovery/resources/{resource}': [ofObserved('resource', 'key', '/discovery/resources?limit=1')],
    'GET /api/v1/drift': [{ ...observed, query: PAGE }],
    'GET /api/v1/drift/summary': [observed],
    'GET /api/v1/drift/items/{drift}': [ofObserved('drift', 'id', '/drift?limit=1')],
    'GET /netbox/api/ipam/prefixes/': queries('limit=1000', 'q=none'),
    'GET /netbox/api/ipam/ip-addresses/': queries('limit=1000', 'dns_name=none'),
    'GET /api/v1/webhooks/{webhook}/failed': [{ path: { webhook: 'failing' } }],
    'GET /api/v1/cluster/status': [CLUSTER_ONLY],
    'GET /ovn/v1/status': [{}],
    'POST /api/v1/jobs/{job}/run': JOB_NAMES.map((job) => ({ name: job, path: { job } })),
    'POST /api/v1/recommendations/{recommendation}/dismiss': [
      {
        async prepare(door) {
          const empty = { kind: 'container', cidr: '14.0.0.0/8' };
          return { recommendation: `reclaim:${await member(door, 'id', 'POST', '/networks', empty)}` };
        },
        body: () => ({ reason: 'benchmark' }),
      },
    ],
  };
}
