import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { REASONS } from '../../../src/core/pool/reservation/reservation-kind.ts';
import { MAC, nic, OTHER_MAC } from '../../server/http/vms/site.ts';
import { EDITS, FULL, type MarkSite, startMarkSite, TEAM } from './site.ts';

// Two sites get the same requests. On one of them, a user also edits every allocation and network, and words reservations as ippool
// words its own. All responses must be equal, apart from the user's text.

const ETH1 = nic('eth1', { networks: ['wan'] });
const POD = `K8S_POD_NAMESPACE=shop;K8S_POD_NAME=virt-launcher-web-abcde;MAC=${OTHER_MAC}`;
const WORDINGS = [...Object.values(REASONS), `${REASONS.host}hv1`, `${REASONS.hold}hv1`, 'gateway', `mac:${MAC}`];

const reserve = (site: MarkSite, body: object) => site.post('/networks/wan/reservations', body);

/** The requests of each feature, in an order in which each depends on what the earlier ones have recorded. */
const STORIES: Record<string, ((site: MarkSite, reason: string) => Promise<{ status: number; body: object }>)[]> = {
  declarations: [
    (site) => site.put('t?instance=old', { nics: [nic('eth0'), ETH1] }),
    (site) => site.get('/vms/t'),
    (site) => site.put('t?instance=new', { nics: [ETH1] }),
    (site) => site.remove('/vms/t?instance=old'),
    (site) => site.post('/ip/allocate', { vm_id: 't', network: 'wan' }),
    (site) => site.remove('/vms/t?instance=new'),
  ],
  containers: [
    (site) => site.cni('ADD', 'hv1'),
    (site) => site.cni('ADD', 'hv2'),
    (site) => site.cni('DEL', 'hv1'),
    (site) => site.cni('ADD', 'hv1', POD),
    (site) => site.cni('ADD', 'hv2', POD),
    (site) => site.cni('DEL', 'hv1', POD),
  ],
  ovn: [
    (site) => site.register('east'),
    (site) => site.register('west'),
    (site) => site.ovn('post', 'east/allocations', { workload_id: 'a', owner: 'shop/vm' }),
    (site) => site.ovn('post', 'west/allocations', { workload_id: 'b', owner: 'shop/vm' }),
    (site) => site.ovn('delete', 'east/allocations/a'),
    (site) => site.ovn('delete', 'west'),
  ],
  netbox: [
    (site) => site.netbox('post', 'prefixes/', { prefix: '10.2.0.0/24' }),
    (site) => site.netbox('post', 'ip-addresses/', { address: '10.2.0.254/24', description: 'gateway' }),
    (site) =>
      site.netbox('post', 'ip-addresses/', { address: '10.2.0.9/24', status: 'dhcp', description: `mac:${MAC}` }),
    (site) => site.netbox('get', 'ip-addresses/'),
    (site) => site.netbox('post', 'prefixes/', { prefix: '10.2.0.0/24' }),
  ],
  reservations: [
    (site, reason) => reserve(site, { range: '10.2.0.200', reason }),
    (site, reason) => reserve(site, { range: '10.2.0.199-10.2.0.201', reason }),
    (site, reason) => reserve(site, { range: '10.2.0.210', vm_id: 'r', reason }),
    (site) => site.post('/allocations', { network: 'wan', vm_id: 'r' }),
    (site) => site.post('/allocations', { network: 'wan', vm_id: 's', ip: '10.2.0.200', host: 'hv1' }),
    (site) => site.get('/networks/wan/reservations'),
  ],
};

/** One entry for each request, so that a shuffle interleaves the stories. */
const TURNS = Object.entries(STORIES).flatMap(([story, requests]) => requests.map(() => story));

const edits = fc.record({
  via: fc.constantFrom(...Object.keys(EDITS)),
  change: fc.record(
    {
      labels: fc.constantFrom(TEAM, FULL, { 'ippool/team': '0' }, {}, null),
      tags: fc.constantFrom(['prod'], ['ovn', 'dhcp'], [], null),
      description: fc.constantFrom('', ...WORDINGS),
    },
    { requiredKeys: [] },
  ),
});

async function editAll(site: MarkSite, { via, change }): Promise<void> {
  const responses = await Promise.all([
    ...(await site.all()).map((allocation) => EDITS[via](site, allocation, change)),
    ...(await site.all('/networks')).map(({ id }) => site.patch(`/networks/${id}`, change)),
  ]);
  for (const { ok, text } of responses) assert.ok(ok, text);
}

/** Messages may quote a reason, so errors are compared by their codes. URLs contain the port of their site. */
const IGNORED = new Set([
  'labels',
  'tags',
  'description',
  'reason',
  'error',
  'request_id',
  'url',
  'updated_at',
  'last_updated',
]);

function decisionOf({ status, body }): object {
  return JSON.parse(JSON.stringify({ status, body }, (name, value) => (IGNORED.has(name) ? undefined : value)));
}

it('random edits to labels, tags, descriptions, and reasons do not change the outcome of any later request', async () => {
  const length = { minLength: TURNS.length, maxLength: TURNS.length };
  const property = fc.property(
    fc.shuffledSubarray(TURNS, length),
    fc.array(fc.oneof({ arbitrary: fc.constant(undefined), weight: 3 }, edits), length),
    fc.array(fc.constantFrom(...WORDINGS), length),
    async (turns, edit, reasons) => {
      const plain = await startMarkSite();
      const edited = await startMarkSite();
      for (const [at, story] of turns.entries()) {
        const step = turns.slice(0, at).filter((each) => each === story).length;
        const send = STORIES[story][step];
        const expected = await send(plain, 'printer');
        assert.ok(expected.status < 300 || step > 0, `${story} cannot begin`);
        assert.deepEqual(
          decisionOf(await send(edited, reasons[at])),
          decisionOf(expected),
          `${story}, request ${step}`,
        );
        if (edit[at]) await editAll(edited, edit[at]);
      }
      for (const path of ['/allocations', '/networks']) {
        assert.deepEqual(decisionOf(await edited.get(path)), decisionOf(await plain.get(path)));
      }
    },
  );
  await fc.assert(property, { numRuns: 8, endOnFailure: true });
});
