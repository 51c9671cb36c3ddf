// Causes problems in a real service, and gives its metrics to promtool.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from '../cli/in-process.ts';
import { macOf } from '../features/hypervisors/hosts/site.ts';
import { observeLease } from '../support/observe-lease.ts';
import { missingPrometheus } from '../support/programs/prometheus.ts';
import { firingAlerts } from './firing.ts';

const IP = '172.16.0.2';

/** An agent on hv1 serves `lan`, and a script on hv2 has started `alder` in the default network. */
async function start(t: TestContext) {
  const service = await startService();
  t.after(() => service.stop());
  const client = new Client({ server: service.url });
  await client.networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
  await client.hosts.report('hv1', { bindings: [{ networks: ['lan'] }] });
  await client.ip.allocate({ vm_id: 'alder', host: 'hv2', mac: macOf(1), lifetime: 'run' });

  const run = (line: string) => ippool(line.split(' '), { env: { IPPOOL_SERVER: service.url } });
  const list = (host: string, vm_id: string) =>
    client.reconcile({ host, complete: true, dry_run: false, live: [{ vm_id, ip: IP }] });
  const scrape = async (headers = {}) => (await fetch(`${service.url}/metrics`, { headers })).text();
  return { client, run, list, scrape };
}
type Site = Awaited<ReturnType<typeof start>>;

const cloneMac = ({ client }: Site) => client.allocations.create({ network: 'default', vm_id: 'clone', mac: macOf(1) });

async function addOverlap({ client, run }: Site) {
  const resources = [{ kind: 'subnet' as const, id: 'half', network: 'vpc', cidrs: ['10.9.0.0/25'] }];
  await client.discovery.push({ provider: 'cloud', listings: [{ kind: 'subnet', complete: true, resources }] });
  await run('drift list');
}

const CASES: [what: string, cause: (site: Site) => Promise<unknown>, listed: string[], alerts: string[]][] = [
  ['a healthy site', ({ list }) => list('hv2', 'alder'), [], []],
  [
    'a shared address in a list',
    ({ list }) => list('hv3', 'birch'),
    ['address_conflict'],
    ['IppoolProblem address_conflict'],
  ],
  [
    'a shared address in a lease file',
    ({ run }) => observeLease(run, IP, macOf(7)),
    ['address_conflict'],
    ['IppoolAddressConflict'],
  ],
  ['a duplicate MAC', cloneMac, ['duplicate_mac'], ['IppoolProblem duplicate_mac']],
  [
    'a misspelled host',
    ({ run }) => run('vm set stray -n lan --mac auto --host hvl'),
    ['vms_on_unknown_host'],
    ['IppoolProblem vms_on_unknown_host'],
  ],
  ["a provider's subnet that overlaps a network", addOverlap, ['critical_drift'], ['IppoolProblem critical_drift']],
  ['a device at a free address', ({ run }) => observeLease(run, '172.16.0.9', macOf(7)), ['critical_drift'], []],
];

describe('the problems of ippool status in Prometheus', { skip: missingPrometheus() }, () => {
  for (const [what, cause, listed, alerts] of CASES) {
    it(`${what} fires ${alerts[0] ?? 'no alert'}, and the gauge agrees with status --check`, async (t) => {
      const site = await start(t);
      await cause(site);

      const { stdout } = await site.run('status --check');
      assert.deepEqual(stdout.match(/(?<=^error )\w+/gm) ?? [], listed);
      const text = await site.scrape();
      assert.deepEqual(firingAlerts(text, text), alerts, 'two nodes fire one alert');
      assert.deepEqual(
        text.match(/^ippool_problems.*/gm) ?? [],
        listed.map((code) => `ippool_problems{code="${code}",severity="error"} 1`),
      );
    });
  }

  it('a limited token does not get the gauge of problems', async (t) => {
    const site = await start(t);
    await cloneMac(site);
    assert.match(await site.scrape(), /^ippool_problems/m);

    const admin = await site.client.tokens.create({ name: 'root', role: 'admin' });
    const { tokens } = new Client({ server: site.client.server, token: admin.secret });
    const { secret } = await tokens.create({ name: 'team', role: 'viewer', networks: ['default'] });
    const text = await site.scrape({ Authorization: `Bearer ${secret}` });
    assert.match(text, /^ippool_addresses/m);
    assert.doesNotMatch(text, /ippool_problems/);
  });
});
