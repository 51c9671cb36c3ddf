import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PinIndex } from '../../../../src/features/observed/pins.ts';
import { macOf, startSite } from '../hosts/site.ts';

describe("a host's pins", () => {
  it('a report with ten lists of 4,096 pins is compared with the stored pins once, and only its first 16,384 count', async (t) => {
    const { admin, register } = await startSite(t);
    await admin.networks.add({ name: 'wide', cidr: '10.8.0.0/16', unique_mac: true });
    const hv1 = await register(1, { networks: ['wide'] });
    const ipOf = (number: number) => `10.8.${number >> 8}.${number & 255}`;
    const listOf = (list: number) => Array.from({ length: 4096 }, (_, each) => ({ ip: ipOf(list * 4096 + each) }));
    const comparisons = t.mock.method(PinIndex.prototype, 'ofHost');
    await hv1.report({ pins: Array.from({ length: 10 }, (_, list) => ({ binding: 0, addresses: listOf(list) })) });
    assert.equal(comparisons.mock.callCount(), 1);
    const isPinned = (number: number) => comparisons.mock.calls[0].this.at(ipOf(number)).length > 0;
    assert.deepEqual([16_383, 16_384].map(isPinned), [true, false]);
    await hv1.report({ pins: [{ binding: 0, addresses: [] }] });
    assert.ok(!isPinned(16_383));
  });

  it('replacing the address of a pinned VM warns and names the entry, also in a dry run and in a declaration', async (t) => {
    const { url, register, admin } = await startSite(t);
    const { secret } = await admin.tokens.create({ name: 'operator', role: 'operator' });
    const hv1 = await register(1);
    await hv1.report({ pins: [{ binding: 0, addresses: [{ ip: '10.9.0.4', mac: macOf(1) }] }] });
    await hv1.declare(1);
    const warningOf = async (method: string, path: string, body: object) => {
      const headers = { Authorization: `Bearer ${secret}`, 'Content-Type': 'application/json' };
      const response = await fetch(`${url}/api/v1/vms/vm1${path}`, { method, headers, body: JSON.stringify(body) });
      assert.equal(response.status, 200, await response.text());
      return response.headers.get('Warning') ?? '';
    };
    const replace = (ip: string, query = '') => warningOf('POST', `/replace-addresses${query}`, { ips: [ip] });
    const entry = /cannot start while dnsmasq has the static host 52:54:00:00:00:01,10\.9\.0\.4/;
    assert.match(await replace('10.9.0.5', '?dry_run=true'), entry);
    assert.match(await replace('10.9.0.5'), entry);
    assert.doesNotMatch(await replace('10.9.0.4'), entry);
    const nics = [{ name: 'eth0', networks: ['lan'], ips: ['10.9.0.6'] }];
    assert.match(await warningOf('PUT', '', { replace: true, nics }), entry);
  });
});
