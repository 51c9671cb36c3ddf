import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { parseConfiguration } from '../../../../src/features/hypervisors/dnsmasq/configuration.ts';
import type { DnsmasqEntry, DnsmasqSubnet } from '../../../../src/features/hypervisors/dnsmasq/entry.ts';
import { type DnsmasqChange, Files } from '../../../../src/features/hypervisors/dnsmasq/files.ts';
import { allowsLabels, MIN_LABELED_SIZE } from '../../../../src/features/hypervisors/dnsmasq/lease-labels.ts';
import { type DnsmasqLease, parseLeases } from '../../../../src/features/hypervisors/dnsmasq/leases.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { NO_DNSMASQ } from './surroundings.ts';

const SUBNET: DnsmasqSubnet = { cidr: parseCidr('10.1.0.0/16') ?? assert.fail(), domain: 'vm.test' };
const MAC = '52:54:00:00:00:05';
const WEB: DnsmasqEntry = { ip: '10.1.0.5', subnet: SUBNET, mac: MAC, name: 'web' };
/** With {@link WEB}, these are just enough for labels. */
const OTHERS = Array.from({ length: MIN_LABELED_SIZE - 1 }, (_, index): DnsmasqEntry => {
  return { ip: `10.1.${1 + (index >> 8)}.${index & 255}`, subnet: SUBNET };
});
const PLAIN = `${MAC},id:*,10.1.0.5\n10.1.0.5 web.vm.test\n`;
const LABELED = `${MAC},id:*,10.1.0.5
${MAC},tag:!ippool-mac0-52,[100::],ippool_10_1_0_5
10.1.0.5 web.vm.test ippool_10_1_0_5
0.255.255.254 ippool_labels ippool_10_1_0_5
`;

function setUp(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-labels-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const open = (entries: readonly DnsmasqEntry[], isAllowed?: boolean) => {
    const files = new Files(dir, {}, NO_DNSMASQ);
    files.replace([SUBNET], entries);
    if (isAllowed !== undefined) files.allowLabels(isAllowed);
    return files;
  };
  const write = async (files: Files, leases: readonly DnsmasqLease[] = []) => {
    const changes: DnsmasqChange[] = [];
    await files.write(
      (change) => changes.push(change),
      () => leases,
    );
    // An old dnsmasq reloads for a dropped name, too.
    const reloads = changes.some(({ needsReload, dropsName }) => needsReload === true || dropsName);
    return { reloads, released: changes.flatMap(({ ip }) => ip ?? []) };
  };
  const text = () =>
    ['dhcp/ippool-10.1.0.5', 'hosts/ippool-10.1.0.0_28'].map((name) => readFileSync(join(dir, name), 'utf8')).join('');
  return { dir, open, write, text };
}

describe('lease labels', () => {
  it('to speed up dnsmasq, ippool gives DHCP leases placeholder host names once there are 1,000 addresses, and keeps them if the count falls', async (t) => {
    const { open, write, text } = setUp(t);
    const files = open([WEB, ...OTHERS.slice(1)], true);
    await write(files);
    assert.equal(text(), PLAIN);
    files.replace([SUBNET], [WEB, ...OTHERS]);
    assert.deepEqual(await write(files), { reloads: true, released: [] });
    assert.equal(text(), LABELED);
    assert.deepEqual(await write(open([WEB], true)), { reloads: false, released: [] });
    assert.equal(text(), LABELED);
  });

  it("while ippool does not know dnsmasq's options, it neither adds nor removes the placeholder host names of DHCP leases", async (t) => {
    const { open, write, text } = setUp(t);
    for (const [isAllowed, expected] of [
      [undefined, PLAIN],
      [true, LABELED],
      [undefined, LABELED],
      [false, PLAIN],
    ] as const) {
      await write(open([WEB, ...OTHERS], isAllowed));
      assert.equal(text(), expected);
    }
  });

  it('when DHCP leases have placeholder host names to speed up dnsmasq, adding a DHCP entry reloads dnsmasq only if the address is already leased', async (t) => {
    const { open, write } = setUp(t);
    const files = open([WEB, ...OTHERS], true);
    const leases = parseLeases(`0 ${MAC} 10.1.0.5 ippool_10_1_0_5 *\n0 52:54:00:00:00:07 10.1.0.7 former *\n`);
    await write(files);
    for (const [number, reloads] of [
      [6, false],
      [7, true],
    ] as const) {
      const ip = `10.1.0.${number}`;
      files.set(ip, { ip, subnet: SUBNET, name: `vm${number}` });
      await write(files, leases);
      files.set(ip, { ip, subnet: SUBNET, mac: `52:54:00:00:00:0${number}`, name: `vm${number}` });
      assert.equal((await write(files, leases)).reloads, reloads);
    }
  });

  it('ippool does not give DHCP leases placeholder host names if dnsmasq runs with an incompatible option such as --dhcp-script', (t) => {
    const { dir } = setUp(t);
    const config = join(dir, 'ippool.conf');
    const tags = join(dir, 'tags.conf');
    const allows = (...flags: string[]) =>
      allowsLabels(parseConfiguration([`--conf-file=${config}`, ...flags]), [config, tags]);
    writeFileSync(config, `conf-file=${tags}\n`);
    const unit = readFileSync(new URL('../../../../config/ippool-dnsmasq@.service', import.meta.url), 'utf8');
    const unitFlags = /^ExecStart=\S+ --conf-file=\S+ (.*)/m.exec(unit)?.[1] ?? assert.fail();
    assert.ok(allows(...unitFlags.split(' '), '--local=/vm.test/', '--log-dhcp'));
    const others = ['--domain=a', '-sa', '--dhcp-script=/a', '--dhcp-host=a', '--conf-file=/a', '--localise-queries'];
    for (const flag of others) assert.equal(allows(flag), false, flag);
    writeFileSync(config, '');
    assert.equal(allows(), false, 'without the tags');
  });
});
