import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import type { Plan } from '../../../../src/api/schemas/plans.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { Templates } from '../../../../src/server/http/requests/templates.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const EXAMPLES = new URL('../../../../config/plans/', import.meta.url);
const exampleOf = (name: string) => parse(readFileSync(new URL(name, EXAMPLES), 'utf8')) as object;

async function start(options: Parameters<typeof startSite>[0] = {}) {
  const site = await startSite({ cidr: '172.16.0.0/24', ...options });
  const plan = async (request: object) => {
    const { status, body, text } = await site.post<Plan>('/plans', request);
    assert.equal(status, 200, text);
    return body;
  };
  /** `ref cidr` of what a plan adds. */
  const placesOf = async (request: object) => (await plan(request)).blocks.map(({ ref, cidr }) => `${ref} ${cidr}`);
  return { ...site, site, plan, placesOf };
}

describe('a plan', () => {
  it('a subnet plan for the example small-isp.yaml fits three networks into a /16, without creating any of them', async () => {
    const { plan, get } = await start();
    const before = await get('/networks');
    const { complete, blocks } = await plan(exampleOf('small-isp.yaml'));
    assert.ok(complete);
    assert.deepEqual(
      blocks.map(({ kind, cidr, purpose }) => `${kind} ${cidr} ${purpose}`),
      [
        'container 10.0.0.0/16 ',
        'network 10.0.0.0/27 management', // 24 hosts
        'network 10.0.0.128/25 infrastructure', // 65 hosts
        'network 10.0.8.0/21 customer', // 2,000 hosts
      ],
    );
    assert.deepEqual((await get('/networks')).body, before.body);
  });

  it('each example subnet plan in the repository fits all its networks, and can be output as JSON, text, CSV, or Terraform variables', async () => {
    const { plan, api } = await start();
    for (const name of readdirSync(EXAMPLES)) {
      const example = exampleOf(name);
      const { complete, blocks } = await plan(example);
      assert.ok(complete, name);
      for (const [format, type] of Object.entries({ text: 'text/plain', csv: 'text/csv', tfvars: 'text/plain' })) {
        const response = await api.post('/api/v1/plans').query({ format }).send(example);
        assert.equal(response.type, type);
        for (const { cidr } of blocks) assert.ok(response.text.includes(cidr), `${name} ${format} ${cidr}`);
      }
    }
  });

  it('a subnet plan aligns IPv6 prefixes on nibble boundaries', async () => {
    const { blocks } = await (await start()).plan(exampleOf('ipv6.yaml'));
    const lengths = blocks.map(({ kind, cidr }) => `${kind} /${cidr.split('/')[1]}`);
    // 21 networks would fit into a /59.
    assert.deepEqual([...new Set(lengths)].sort(), ['container /32', 'container /40', 'container /56', 'network /64']);
  });

  it("a subnet plan's CSV and Terraform output escapes user text that would be evaluated as a formula or an expression", async () => {
    const { api } = await start();
    const requirements = [{ name: 'web', prefix_length: 24, purpose: '=1+1 "${file("a")}" %{if}' }];
    const textOf = async (format: string) =>
      (await api.post('/api/v1/plans').query({ format }).send({ container: '10.0.0.0/16', requirements })).text;
    assert.ok((await textOf('csv')).includes(`,"'=1+1 ""$\{file(""a"")}"" %{if}",`));
    assert.ok((await textOf('tfvars')).includes('purpose = "=1+1 \\"$${file(\\"a\\")}\\" %%{if}"'));
  });

  it('a subnet plan for several accounts and regions lays out a copy of the requested networks for each combination', async () => {
    const { plan } = await start();
    const blueprint = [{ account: ['aws:1', 'aws:2'] }, { region: ['eu'] }];
    const { blocks } = await plan({
      container: '10.0.0.0/8',
      blueprint,
      requirements: [{ name: 'web', min_hosts: 100, count: 2 }],
    });
    assert.deepEqual(
      blocks.map(({ ref, cidr, name }) => `${ref} ${cidr} ${name}`),
      [
        '10.0.0.0/8 10.0.0.0/8 ',
        'aws:1 10.0.0.0/23 aws-1',
        'aws:1/eu 10.0.0.0/24 aws-1-eu',
        'aws:1/eu/web#1 10.0.0.0/25 aws-1-eu-web-1',
        'aws:1/eu/web#2 10.0.0.128/25 aws-1-eu-web-2',
        'aws:2 10.0.2.0/23 aws-2',
        'aws:2/eu 10.0.2.0/24 aws-2-eu',
        'aws:2/eu/web#1 10.0.2.0/25 aws-2-eu-web-1',
        'aws:2/eu/web#2 10.0.2.128/25 aws-2-eu-web-2',
      ],
    );
  });

  it('a subnet plan accepts a hierarchy of prefixes in the format of CloudPAM (another IPAM)', async () => {
    const { placesOf } = await start();
    const pools = [
      { ref: 'root', name: 'corp', cidr: '10.0.0.0/12', type: 'supernet' },
      { ref: 'eu', name: 'eu', cidr: '10.0.0.0/16', type: 'region', parent_ref: 'root' },
      { ref: 'app', name: 'app', cidr: '10.0.4.0/24', type: 'subnet', parent_ref: 'eu' },
    ];
    assert.deepEqual(await placesOf({ pools }), ['root 10.0.0.0/12', 'eu 10.0.0.0/16', 'app 10.0.4.0/24']);
  });

  it('a subnet plan avoids used space, and reports each network that does not fit and the size that would fit', async () => {
    const { site, plan } = await start();
    await site.add('10.0.0.0/24', { kind: 'container', name: 'site' });
    await site.add('10.0.0.64/26', { name: 'old' });
    const { complete, blocks, unsatisfied, missing } = await plan({
      container: 'site',
      requirements: [
        { name: 'web', prefix_length: 25 },
        { name: 'app', prefix_length: 25 },
        { name: 'db', prefix_length: 28 },
        { name: 'fixed', cidr: '10.0.0.64/28' },
      ],
    });
    assert.equal(complete, false);
    assert.deepEqual(
      blocks.map(({ name, cidr }) => `${name} ${cidr}`),
      ['db 10.0.0.0/28', 'web 10.0.0.128/25'],
    );
    assert.deepEqual(unsatisfied, [
      { ref: 'fixed', prefix_length: 28, reason: 'not_free', fits: null },
      { ref: 'app', prefix_length: 25, reason: 'no_room', fits: 27 },
    ]);
    assert.deepEqual(missing, [{ parent_ref: null, prefix_length: 25 }]);
  });

  it('a subnet plan refuses invalid requirements, and names the field', async () => {
    const { site, post } = await start();
    await site.add('10.1.0.0/24', { name: 'web' });
    await site.add('10.0.0.0/16', { kind: 'container', name: 'site' });
    const cases: readonly (readonly [object[], string, number?])[] = [
      [[], 'requirements'],
      [[{ name: 'db' }], 'min_hosts'],
      [
        [
          { ref: 'a', min_hosts: 1 },
          { ref: 'a', min_hosts: 1 },
        ],
        'ref',
      ],
      [[{ parent_ref: 'nowhere', min_hosts: 1 }], 'parent_ref'],
      [[{ ref: 'a', kind: 'container', parent_ref: 'a' }], 'parent_ref'],
      [[{ kind: 'container' }], 'prefix_length'],
      [[{ kind: 'container', prefix_length: 20, gateway: 'first' }], 'gateway'],
      [[{ min_hosts: 1, cidr: '10.0.0.1/24' }], 'cidr'],
      [[{ prefix_length: 24, cidr: 'fd00::/64' }], 'cidr'],
      [[{ prefix_length: 33 }], 'prefix_length'],
      [[{ kind: 'container', prefix_length: 64 }], 'prefix_length'],
      [
        [
          { min_hosts: 1, count: 9999 },
          { min_hosts: 1, count: 2 },
        ],
        'requirements',
      ],
      [[{ name: 'web', min_hosts: 1 }], 'name', 409],
      [
        [
          { name: 'db', min_hosts: 1 },
          { name: 'db', min_hosts: 1 },
        ],
        'name',
      ],
    ];
    for (const [requirements, field, status = 400] of cases) {
      const response = await post('/plans', { container: 'site', requirements });
      assertError(response, status, status === 400 ? 'invalid_request' : 'network_exists', field);
    }
    const inside = await post('/plans', { container: '10.1.0.0/25', requirements: [{ min_hosts: 1 }] });
    assertError(inside, 409, 'network_overlap', 'container');
    assertError(
      await post('/plans', { requirements: [{ min_hosts: 1 }, { cidr: '10.9.0.0/24' }] }),
      400,
      'invalid_request',
      'cidr',
    );
  });

  it("a subnet plan gets 400 if it names an unknown network template, or one whose settings do not fit the network's size", async () => {
    const { post } = await start({ templates: new Templates({ few: { reserve_first: 3 } }) });
    const plan = (template: string, prefix_length: number) =>
      post('/plans', { container: '10.0.0.0/16', requirements: [{ template, prefix_length }] });
    assertError(await plan('unknown', 28), 400, 'invalid_request', 'template');
    assertError(await plan('few', 30), 400, 'invalid_request', 'reserve_first');
    assert.equal((await plan('few', 28)).status, 200);
  });

  it('only callers that may add networks to a VRF can make a plan for it', async () => {
    let scope: Partial<Scope> = { tenant: 'acme' };
    const { post } = await start({ identify: (request, id) => ({ ...anonymous(request, id), ...scope }) });
    const request = { container: '10.0.0.0/16', requirements: [{ min_hosts: 1 }] };
    assertError(await post('/plans', request), 403, 'forbidden', 'vrf');
    scope = {};
    assert.equal((await post('/plans', request)).status, 200);
  });
});
