import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { DnsmasqEntry } from '../../../../src/features/hypervisors/dnsmasq/entry.ts';
import { Files } from '../../../../src/features/hypervisors/dnsmasq/files.ts';
import { dhcpLine } from '../../../../src/features/hypervisors/dnsmasq/format.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { NO_DNSMASQ } from './surroundings.ts';

const entryOf = (ip: string, cidr: string, rank: number): DnsmasqEntry => ({
  ip,
  subnet: { cidr: parseCidr(cidr) ?? assert.fail(cidr) },
  mac: '52:54:00:00:00:01',
  vm: 'web',
  rank,
});
const PAIRS = {
  IPv4: [entryOf('10.2.0.2', '10.2.0.0/24', 1), entryOf('10.1.0.2', '10.1.0.0/24', 2)],
  IPv6: [entryOf('fd02::2', 'fd02::/64', 1), entryOf('fd01::2', 'fd01::/64', 2)],
} as const;

function setUp(t: TestContext, pair: readonly DnsmasqEntry[]) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-macs-'));
  t.after(() => rmSync(dir, { recursive: true }));
  /** The bridge of each subnet, and the end of the lease of each address. */
  const host = { bridges: ['br0', 'br0'] as (string | undefined)[], leases: {} as Record<string, number> };
  const ownAddresses = () =>
    pair.flatMap(({ subnet: { cidr } }, index) => {
      const device = host.bridges[index];
      return device === undefined ? [] : [{ family: cidr.family, value: cidr.base + 1n, ip: '', devices: [device] }];
    });
  const leaseEnds = () => Promise.resolve(({ ip }: DnsmasqEntry) => host.leases[ip] ?? 0);
  const open = (...entries: DnsmasqEntry[]) => {
    const files = new Files(dir, {}, { ...NO_DNSMASQ, ownAddresses, leaseEnds });
    files.replace([], entries);
    return files;
  };
  /** Writes the files, and returns the addresses that have a line. */
  const write = async (files: Files) => {
    await files.write(
      () => undefined,
      () => [],
    );
    return readdirSync(join(dir, 'dhcp')).map((name) => name.replace('ippool-', ''));
  };
  const addLine = (entry: DnsmasqEntry) =>
    writeFileSync(join(dir, 'dhcp', `ippool-${entry.ip}`), dhcpLine(entry) ?? '');
  return { host, open, write, addLine };
}

for (const [family, pair] of Object.entries(PAIRS)) {
  const [first, second] = pair;
  describe(`a MAC with two ${family} addresses`, () => {
    it('if a MAC has two addresses, dnsmasq offers only one, and switches to the second when the first is removed', async (t) => {
      const { open, write } = setUp(t, pair);
      const files = open(second, first);
      assert.deepEqual(await write(files), [first.ip]);
      assert.deepEqual(files.conflicts, []);
      files.set(first.ip, undefined);
      assert.deepEqual(await write(files), [second.ip]);
    });

    it("if a MAC gets a second address, dnsmasq's files keep only the first address, even after ippool rechecks the files or restarts", async (t) => {
      const { open, write } = setUp(t, pair);
      const files = open(second);
      await write(files);
      files.set(first.ip, first);
      assert.deepEqual(await write(files), [second.ip]);
      files.distrust();
      assert.deepEqual(await write(files), [second.ip]);
      assert.deepEqual(await write(open(first, second)), [second.ip]);
    });

    it("if a MAC has two addresses and dnsmasq's files do not show which is in use, the most recently leased address is offered", async (t) => {
      for (const lines of [pair, []]) {
        const { host, open, write, addLine } = setUp(t, pair);
        await write(open());
        lines.forEach(addLine);
        host.leases = { [first.ip]: 100, [second.ip]: 200 };
        assert.deepEqual(await write(open(first, second)), [second.ip]);
      }
    });

    it("dnsmasq's files include both addresses of a MAC that is on two bridges, which ippool reports as a conflict for IPv4 but not for IPv6", async (t) => {
      const { host, open, write } = setUp(t, pair);
      const files = open(first, second);
      host.bridges = ['br0', undefined];
      assert.deepEqual(await write(files), [first.ip]);
      host.bridges = ['br0', 'br1'];
      assert.deepEqual(await write(files), [second.ip, first.ip]);
      assert.equal(files.conflicts.length, family === 'IPv4' ? 1 : 0);
      files.set(second.ip, undefined);
      await write(files);
      assert.deepEqual(files.conflicts, []);
    });

    it("if only one of a MAC's two addresses is in a subnet on the host's bridges, dnsmasq's files include that address", async (t) => {
      const { host, open, write } = setUp(t, pair);
      host.bridges = [undefined, 'br0'];
      const files = open(first, second);
      assert.ok((await write(files)).includes(second.ip));
      Object.assign(host, { bridges: ['br0', 'br0'], leases: { [second.ip]: 100 } });
      assert.deepEqual(await write(files), [second.ip]);
    });

    it("if two VMs on one bridge have the same MAC, ippool serves only the first VM's address, and reports a conflict", async (t) => {
      const { open, write } = setUp(t, pair);
      const files = open(second);
      await write(files);
      files.set(first.ip, { ...first, vm: 'db' });
      assert.deepEqual(await write(files), [second.ip]);
      assert.deepEqual(
        files.conflicts.map(({ displaced }) => displaced),
        [[first.ip]],
      );
    });
  });
}
