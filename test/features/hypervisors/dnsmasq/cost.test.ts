import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isReloadCheaper } from '../../../../src/features/hypervisors/dnsmasq/cost.ts';

describe('isReloadCheaper', () => {
  const crowded = { names: 20_000, leases: 500, dhcpLines: 500 };
  const cases = [
    ['one VM start with 20,000 DNS names', { ...crowded, files: 2 }, false],
    ['three VM starts with 20,000 DNS names', { ...crowded, files: 6 }, true],
    ['three VM starts before any guest has a lease', { ...crowded, leases: 0, files: 6 }, false],
    [
      'two VM starts and leases with placeholder host names',
      { ...crowded, leases: 2, usesLabels: true, files: 6 },
      false,
    ],
    [
      'twenty changed files and leases with placeholder host names',
      { ...crowded, leases: 0, usesLabels: true, files: 20 },
      true,
    ],
    ['a hundred VM starts in a small network', { names: 250, leases: 100, dhcpLines: 200, files: 110 }, false],
    ['a hundred addresses among 20,000 DHCP lines', { names: 20_000, leases: 0, dhcpLines: 20_000, files: 110 }, false],
  ] as const;
  for (const [name, load, expected] of cases) {
    it(`ippool estimates that a full dnsmasq reload is ${expected ? 'cheaper' : 'no cheaper'} than letting dnsmasq read each changed file, given ${name}`, () =>
      assert.equal(isReloadCheaper(load), expected));
  }
});
