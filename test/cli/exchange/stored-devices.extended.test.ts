import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { NetworkAllocation } from '../../../src/client/client.ts';
import { Random, SEED } from '../../faults/random.ts';
import { sized } from '../../support/size.ts';
import { startSite } from './site.ts';

const macOf = (number: number) => `02:00:00:00:06:${String(number).padStart(2, '0')}`;
/** The columns Take and Change of a dry run. */
const countsIn = (output: string) => (/^allocations +(\d+) +(\d+)/m.exec(output)?.slice(1) ?? [0, 0]).map(Number);

describe('ippool import into a site with devices', () => {
  it('import and its dry run name the device that a row replaces', async (t) => {
    const site = await startSite(t);
    await site.run('allocate', '--ip', '10.6.0.11', '--hostname', 'scanner', '--mac', macOf(1));
    const sheet = `Hostname,IP Address,MAC\nnas,10.6.0.11,${macOf(2)}`;
    const note = `line 2: it replaces the host name "scanner" and the MAC "${macOf(1)}" of 10.6.0.11\n`;
    const dry = await site.import(sheet, '--dry-run');
    assert.deepEqual([countsIn(dry), dry.includes(note)], [[0, 1], true]);
    assert.ok((await site.import(sheet)).includes(note));
    assert.deepEqual(await site.held('hostname', 'mac'), [`10.6.0.11 nas ${macOf(2)}`]);
  });

  it("import names the repeated VM, not the address, if a VM's second row has an address that is stored without an owner", async (t) => {
    const site = await startSite(t);
    await site.run('allocate', '--ip', '10.6.0.14');
    const output = await site.import('IP Address,VM\n10.6.0.13,web\n10.6.0.14,web');
    assert.match(output, /line 3: without vm_id: vm_id web occurs in an earlier row/);
    assert.deepEqual(await site.held('vm_id', 'hostname'), ['10.6.0.13 web web', '10.6.0.14 web']);
  });

  it('a dry run counts the good rows of a file that also has bad ones', async (t) => {
    const site = await startSite(t);
    await site.run('allocate', '--ip', '10.6.0.14', '--vm', 'owner');
    const sheet = 'ip,hostname\n10.6.0.11,a\n10.6.0.12,b\n10.6.0.13,c\n10.6.0.14,taken\n10.6.0.999,invalid';
    assert.match((await site.tryImport(sheet, '--dry-run')).stdout, /^allocations +3 +0 +0 +2$/m);
    assert.equal(JSON.parse((await site.tryImport(sheet, '--dry-run', '--json')).stdout).allocations, 0);
  });

  it('import counts new notes as a change, and replaces no name or MAC that is only spelled differently', async (t) => {
    const site = await startSite(t);
    await site.import(`Hostname,IP Address,MAC\nscanner,10.6.0.11,${macOf(1)}`);
    const sheet = `Hostname,IP Address,MAC,Notes\nSCANNER,10.6.0.11,${macOf(1).replaceAll(':', '-')},Room 4`;
    const dry = await site.import(sheet, '--dry-run');
    assert.deepEqual([countsIn(dry), dry.includes('replaces')], [[0, 1], false]);
    await site.import(sheet);
    assert.deepEqual(await site.held('description'), ['10.6.0.11 Room 4']);
    assert.match(await site.import(sheet.replace('4', '5')), /the description "Room 4" of 10.6.0.11 \(scanner\)/i);
  });

  it('import says when it gives the address of a device to a VM of another name', async (t) => {
    const site = await startSite(t);
    await site.import('Hostname,IP Address\nscanner,10.6.0.11\nwiki,10.6.0.12');
    const output = await site.import('VM,IP\nshop,10.6.0.11\nwiki,10.6.0.12');
    assert.deepEqual(output.match(/it gives .*/g), ['it gives 10.6.0.11 (scanner) to the VM shop']);
  });

  it('import names the address that a corrected row leaves behind, also without a MAC', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: '10.7.0.0/24' });
    await site.import('Hostname,VM,IP Address\ncore,,10.6.0.10\n,wiki,10.6.0.11');
    const sheet = 'Hostname,VM,IP Address\nCore.lab.test,,10.6.0.20\n,wiki,10.7.0.11';
    assert.deepEqual((await site.import(sheet)).match(/line .*/g), [
      'line 2: "core" also keeps the address 10.6.0.10. If that is no longer in use, run ippool release 10.6.0.10',
      'line 3: the VM wiki also keeps the address 10.6.0.11. If that is no longer in use, run ippool release 10.6.0.11',
    ]);
    assert.doesNotMatch(await site.import(sheet), /also keeps/);
  });

  it('import does not advise releasing an address that the file lists, or one of another family or VRF', async (t) => {
    const site = await startSite(t);
    await site.import('cidr,vrf\n10.7.0.0/24,blue\nfd00:6::/64,default');
    await site.import(`Name,IP Address,MAC\ncore,10.7.0.10,\ncore,fd00:6::10,\nnas,10.6.0.11,${macOf(1)}`);
    const sheet = `Name,IP Address,MAC\ncore,10.6.0.11,${macOf(2)}\nnas,10.6.0.12,${macOf(1)}`;
    assert.doesNotMatch(await site.import(sheet), /release/);
    assert.doesNotMatch(await site.import(`vm_id,network,mac\nnas,fd00:6::/64,${macOf(1)}`), /release/);
  });

  it('import names the address of a VM that has the name of a row, without advising its release', async (t) => {
    const site = await startSite(t);
    await site.import('vm_id,hostname,ip\n101,wiki,10.6.0.11');
    assert.match(
      await site.import('Hostname,IP\nwiki,10.6.0.20'),
      /"wiki" \(the VM 101\) also keeps the address 10.6.0.11\n/,
    );
  });

  it('import names exactly the values that a row of JSON replaces', async (t) => {
    const site = await startSite(t);
    const ip = '10.6.0.11';
    const vm_id = 'wiki';
    const network = 'default';
    const notes = { hostname: 'old1', labels: { old2: 'a' }, tags: ['old3'], aliases: ['old4'], description: 'old5' };
    for (const row of [
      { ip, vm_id, hostname: '', labels: {}, tags: [], aliases: [], description: '' },
      { ip, vm_id, hostname: null, labels: null, tags: null, aliases: null, description: null },
      { ip, vm_id, tags: { rack: 'b' } },
      { network, vm_id, hostname: 'docs' },
      { network, assigned_to: vm_id, hostname: 'docs' },
    ]) {
      await site.import(
        JSON.stringify([
          { ip: '10.6.0.10', vm_id: 'WIKI' },
          { ip, vm_id, ...notes },
        ]),
      );
      const output = await site.import(JSON.stringify([row]));
      const { stdout: stored } = await site.run('list', '--json');
      for (const value of ['old1', 'old2', 'old3', 'old4', 'old5']) {
        assert.notEqual(output.includes(value), stored.includes(value), `${value} after ${JSON.stringify(row)}`);
      }
      await site.clear();
    }
  });

  it('the dry run of a random sheet counts what then changes, and the output names all that a random site loses', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: 'fd00:6::/64' });
    const random = new Random(SEED);
    const maybe = <T>(value: T, oneIn = 2) => (random.below(oneIn) === 0 ? value : undefined);
    const ips = [...[10, 11, 12, 13, 14, 15].map((host) => `10.6.0.${host}`), 'fd00:6::a'];
    const someIps = () => ips.filter(() => maybe(true));
    const device = (ip: string) => ({
      ip,
      vm_id: maybe(`vm${random.below(9)}`, 4),
      hostname: random.pick(['alder', 'birch', 'cedar', 'elm', '']),
      mac: maybe(macOf(random.below(9))),
      labels: maybe({ [random.pick(['team', 'rack'])]: random.pick(['a', 'b']) }),
      description: maybe(random.pick(['Room 4', 'Room 5'])),
    });
    const stored = async () => {
      const all = new Map<string, NetworkAllocation>();
      for await (const allocation of site.client.allocations.list({})) all.set(allocation.ip, allocation);
      return all;
    };
    const valuesOf = ({ hostname, mac, labels = {} }: NetworkAllocation) =>
      [hostname, mac, ...Object.entries(labels).map((pair) => pair.join('='))].filter(Boolean);
    const seen = { added: 0, updated: 0, lost: 0, leftBehind: 0 };
    for (let round = 0; round < sized(60, 1000); round++) {
      for (const { id } of (await stored()).values()) await site.client.allocations.release(id);
      for (const { vm_id, ...others } of someIps().map(device)) {
        await site.client.import({ allocations: [{ ...others, vm_id: vm_id && `${vm_id}-${others.ip.at(-1)}` }] });
      }
      const before = await stored();
      const columns = Object.entries({
        Hostname: (row) => row.hostname,
        VM: (row) => before.get(row.ip)?.vm_id ?? row.vm_id,
        MAC: (row) => row.mac?.replaceAll(':', '-'),
        Labels: (row) => Object.entries(row.labels ?? {})[0]?.join('='),
        Notes: (row) => row.description,
        // A tag with a plus sign is renamed, so its row gets a note whether or not it changes anything.
        Tags: () => maybe('c++', 4),
      } satisfies Record<string, (row: ReturnType<typeof device>) => unknown>).filter(() => !maybe(true, 3));
      const rows = someIps().map(device);
      const sheet = [
        ['IP Address', ...columns.map(([heading]) => heading)],
        ...rows.map((row) => [row.ip.toUpperCase(), ...columns.map(([, cell]) => cell(row))]),
      ].join('\n');

      const dry = await site.import(sheet, '--dry-run');
      assert.deepEqual(await stored(), before);
      const { updated: counted } = JSON.parse((await site.tryImport(sheet, '--dry-run', '--json')).stdout);
      const output = await site.import(sheet);
      const after = await stored();
      const report = `${JSON.stringify([...before.values()])}\n${sheet}\n${dry}`;
      const added = [...after.values()].filter(({ ip }) => !before.has(ip));
      const updated = [...before.values()].filter((old) => !isDeepStrictEqual(old, after.get(old.ip)));
      const isNoted = ({ ip }: NetworkAllocation) =>
        dry.includes(`Changed line ${rows.findIndex((row) => row.ip === ip) + 2}:`);
      const noted = added.filter(isNoted).length;
      assert.deepEqual(countsIn(dry), [added.length - noted, updated.length + noted], report);
      assert.equal(counted, updated.length, report);
      assert.deepEqual(output.match(/Changed .*/g), dry.match(/Changed .*/g), report);
      for (const old of before.values()) {
        const kept = valuesOf(after.get(old.ip) ?? assert.fail(report));
        const note = output.split('\n').find((line) => line.includes('it replaces') && line.includes(` of ${old.ip}`));
        for (const value of valuesOf(old)) {
          assert.equal(note?.includes(`"${value}"`) ?? false, !kept.includes(value), `${value} in ${report}`);
          if (!kept.includes(value)) seen.lost++;
        }
        const hasMoved = added.some(({ hostname, network }) => hostname === old.hostname && network === old.network);
        if (!hasMoved || old.hostname === '' || old.vm_id !== null || rows.some(({ ip }) => ip === old.ip)) continue;
        assert.ok(output.includes(`ippool release ${old.ip}\n`), report);
        seen.leftBehind++;
      }
      seen.added += added.length;
      seen.updated += updated.length;
      assert.deepEqual(countsIn(await site.import(sheet, '--dry-run')), [0, 0], report);
    }
    t.diagnostic(JSON.stringify(seen));
    assert.ok(seen.added > 0 && seen.updated > 0 && seen.lost > 0, JSON.stringify(seen));
  });
});
