import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { tableRows } from '../support/page.ts';
import { missingPrometheus, promtool, startPrometheus } from '../support/programs/prometheus.ts';
import { until } from '../support/until.ts';
import { startSample } from '../web/sample-server.ts';
import { type Monitored, startMonitored } from './site.ts';

const ALERTS = fileURLToPath(new URL('../../config/monitoring/alerts.yaml', import.meta.url));
const DASHBOARD = new URL('../../config/monitoring/dashboard.json', import.meta.url);

describe('the metrics of a running service', { skip: missingPrometheus() || missingEtcd() }, () => {
  let site: Monitored;
  const texts: string[] = [];
  before(async () => {
    site = await startMonitored();
    for (const url of site.urls) texts.push(await (await fetch(url)).text());
  });
  after(() => site.stop());

  it("the service's metrics pass promtool check metrics", () => {
    for (const text of texts) {
      assert.deepEqual(promtool(['check', 'metrics'], text), { status: 0, text: '' });
    }
  });

  it("the service's metrics match docs/reference/metrics.md", () => {
    const rows = tableRows('docs/reference/metrics.md', 'metric', 'labels');
    const documented = new Map(
      rows.flatMap(([names = '', labels = '']) =>
        [...names.matchAll(/`(ippool_\w+)`/g)].map(
          ([, name = '']) => [name, [...labels.matchAll(/`(\w+)`/g)].map(([, label]) => label)] as const,
        ),
      ),
    );
    const lines = texts.join('\n').split('\n');
    const served = lines.flatMap((line) => /^# TYPE (ippool_\w+)/.exec(line)?.[1] ?? []);
    assert.deepEqual([...new Set(served)].sort(), [...documented.keys()].sort());
    for (const line of lines) {
      const [, name = '', text = ''] = /^(ippool_\w+)(?:\{(.*)\})? /.exec(line) ?? [];
      const known = documented.get(name.replace(/_(?:bucket|sum|count)$/, '')) ?? documented.get(name) ?? [];
      const labels = [...text.matchAll(/(\w+)="/g)].map(([, label]) => label).filter((label) => label !== 'le');
      for (const label of labels) assert.ok(known.includes(label), line);
    }
  });

  it("the service's metrics answer every query of the dashboard in a live Prometheus", async (context) => {
    const prometheus = await startPrometheus({ folder: site.folder, targets: site.urls, rules: ALERTS });
    context.after(() => prometheus.stop());
    const { panels } = JSON.parse(readFileSync(DASHBOARD, 'utf8')) as {
      panels: { title: string; targets?: { expr: string }[] }[];
    };
    const queries = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr] as const));
    assert.ok(queries.length > 30);
    let open = queries;
    const allHaveData = async () => {
      await site.use();
      const found = await Promise.all(open.map(([, expr]) => prometheus.query(asked(expr))));
      open = open.filter((_, index) => !found[index]?.some((value) => Number.isFinite(value)));
      return open.length === 0;
    };
    await until('all queries have data', allHaveData, { everyMs: 20, details: () => open.join('\n') });
  });

  it('a live Prometheus alerts for a full network, and for a network that is about to fill up', async (context) => {
    const folder = mkdtempSync(join(site.folder, 'alerts-'));
    const { server, client } = await startSample(Date.now());
    context.after(() => server.kill('SIGKILL'));
    await client.networks.add({ cidr: '192.168.0.0/28', name: 'full' });
    await client.allocations.create({ network: 'full', count: 14 });
    // The tests of the rules cover how long each alert waits.
    const rules = join(folder, 'alerts.yaml');
    writeFileSync(rules, readFileSync(ALERTS, 'utf8').replaceAll(/^ +for: .*\n/gm, ''));
    const prometheus = await startPrometheus({ folder, targets: [server.url], rules });
    context.after(() => prometheus.stop());
    const firing = (name: string, cidr: string) => `ALERTS{alertstate="firing",alertname="${name}",cidr="${cidr}"}`;
    const missing = async () => {
      const all = [firing('IppoolNetworkExhausted', '192.168.0.0/28'), firing('IppoolNetworkFullSoon', '10.20.2.0/23')];
      const found = await Promise.all(all.map(prometheus.query));
      return [...all.filter((_, index) => found[index]?.length === 0), ...(await prometheus.openRules())];
    };
    // One sighting counts: a later scrape that times out ends the alerts until the next one.
    let open: unknown[] = [];
    await until(async () => (open = await missing()).length === 0, { everyMs: 100, details: () => open.join('\n') });
    assert.deepEqual(await prometheus.query('ALERTS{cidr="10.41.0.0/22"}'), [], 'a network with room');
  });
});

/** A query as Grafana sends it. */
function asked(expr: string): string {
  return expr.replaceAll('$__rate_interval', '30s').replaceAll(/\$(?:job|instance)/g, '.*');
}
