import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hostMetrics } from '../../../src/server/wiring/host-metrics.ts';
import type { Hosts } from '../../../src/features/hypervisors/hosts/hosts.ts';
import { createTestApp } from '../../support/app.ts';

const SCOPE = { actor: 'test', requestId: 'r1' } as const;
const REPORT = { bindings: [{}], problems: [], confirmed: [], kept: [], missing: [], recoveredFrom: undefined };

async function samplesOf(hosts: Hosts): Promise<string[]> {
  const lines: string[] = [];
  for (const { name, read } of hostMetrics(hosts)) {
    for (const { labels, value } of await read()) lines.push(`${name} ${String(labels?.host)} ${value}`);
  }
  return lines;
}

describe('the metrics of hosts', () => {
  it('host metrics show hosts that are offline or out of sync, and omit hosts declared dead', async () => {
    const { hosts, pass } = await createTestApp({ unique_mac: true });
    const report = (name: string, ...problems: string[]) =>
      hosts.report(SCOPE, { host: name }, { ...REPORT, problems });
    await report('dead');
    await report('silent');
    pass(91_000);
    await hosts.declareDead(SCOPE, 'dead', { force: false });
    await report('good');
    await report('broken', 'dnsmasq is not running');
    assert.deepEqual(await samplesOf(hosts), [
      'ippool_host_online broken 1',
      'ippool_host_online good 1',
      'ippool_host_online silent 0',
      'ippool_host_in_step broken 0',
      'ippool_host_in_step good 1',
    ]);
  });

  it("if a second machine reports under an existing host's name and is refused, the metrics show that host as out of sync", async () => {
    const { hosts, pass } = await createTestApp({ unique_mac: true });
    const report = (mark: string) => hosts.report(SCOPE, { host: 'hv1', machine: [mark] }, REPORT);
    await report('dmi:11111111');
    await assert.rejects(report('dmi:22222222'), { code: 'host_conflict' });
    assert.deepEqual(await samplesOf(hosts), ['ippool_host_online hv1 1', 'ippool_host_in_step hv1 0']);
    pass(91_000);
    await assert.rejects(report('dmi:22222222'), { code: 'host_conflict' });
    assert.deepEqual(await samplesOf(hosts), ['ippool_host_online hv1 0']);
  });
});
