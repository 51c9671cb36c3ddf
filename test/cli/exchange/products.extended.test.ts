import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONFIGURATIONS, SAVED } from '../../importer/formats/samples.ts';
import { startSite } from './site.ts';

describe('ippool import of NetBox', () => {
  it('a NetBox import makes a prefix a container if it encloses another prefix of the same VRF, whatever the order of the rows', async (t) => {
    const site = await startSite(t);
    const rows = ['10.7.1.0/24,Active,Global,Lab (71)', '10.7.0.0/16,Active,Global,', '10.7.0.0/20,Active,Global,'];
    await site.import(['Prefix,Status,VRF,VLAN', ...rows, '10.7.0.0/17,Reserved,red,'].join('\n'));
    assert.deepEqual(await site.added('kind', 'vrf', 'status', 'vlan'), [
      '10.7.0.0/16 container default active',
      '10.7.0.0/17 network red reserved',
      '10.7.0.0/20 container default active',
      '10.7.1.0/24 network default active 71',
    ]);
  });

  it('a NetBox import refuses two VRFs whose names become identical in ippool, until --rename-vrf renames one of them', async (t) => {
    const site = await startSite(t);
    const text = 'prefix,vrf\n10.7.0.0/24,Café A\n10.7.0.0/24,Cafè A';
    const { code, stderr } = await site.tryImport(text);
    assert.deepEqual([code, await site.added()], [1, []]);
    assert.match(stderr, /"Café A" and "Cafè A".*--rename-vrf/);
    await site.import(text, '--rename-vrf', 'Cafè A=second');
    assert.deepEqual(await site.added('vrf'), ['10.7.0.0/24 Caf-A', '10.7.0.0/24 second']);
  });

  it("if a NetBox export lists several addresses of one network on a VM's NIC, import gives the first to the VM and leaves the rest ownerless", async (t) => {
    const site = await startSite(t);
    const header = 'IP Address,VRF,Status,DNS name,Interface,Parent\n';
    await site.import(`${header}10.6.0.8/24,Global,Active,,ens3,fir\n10.6.0.9/24,Global,Active,,ens3,fir`);
    await site.import(`${header}10.6.0.7/24,Global,Active,,ens3,fir`);
    assert.deepEqual(await site.held('vm_id', 'nic'), ['10.6.0.7', '10.6.0.8 fir ens3', '10.6.0.9']);
  });

  it('if a NetBox export lists an address twice in the same VRF, import skips the second row', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: '10.6.0.0/24', vrf: 'red' });
    assert.match(await site.import('address,vrf\n10.6.0.9/24,red\n10.6.0.9/24,red'), /Left out line 3: .*earlier row/);
    await site.import('address,vrf\n10.6.0.8/24,Global');
    assert.deepEqual(await site.held('vrf'), ['10.6.0.8 default', '10.6.0.9 red']);
  });
});

it('ippool import reads the prefixes and addresses of Nautobot', async (t) => {
  const site = await startSite(t);
  const output = await site.import(`prefix,network,prefix_length,type,status__name,namespace__name,tenant__name
10.7.0.0/16,10.7.0.0,16,container,Active,Global,NoObject
10.7.1.0/24,10.7.1.0,24,network,Active,Global,Shop
10.7.1.64/26,10.7.1.64,26,pool,Active,Global,NULL`);
  assert.match(output, /Left out line 4: it is a pool/);
  assert.deepEqual(await site.added('kind', 'tags'), ['10.7.0.0/16 container', '10.7.1.0/24 network tenant:Shop']);
  await site.import(`address,host,mask_length,type,status__name,parent__namespace__name,dns_name
10.7.1.9/24,10.7.1.9,24,host,Active,Global,fir.example.net`);
  assert.deepEqual(await site.held('hostname', 'host'), ['10.7.1.9 fir.example.net']);
});

it('ippool import reads the subnets and addresses of phpIPAM', async (t) => {
  const site = await startSite(t);
  await site.import(`Section,Subnet,Description,VLAN,VRF
Lab,Sites (folder),Sites,NA,
Lab,10.7.0.0/16,All,NA,default
Lab,10.7.1.0/24,Racks,71,default`);
  await site.import(`Section,IP Address,Hostname,VRF,Subnet,MAC,Tag,Gateway
Lab,10.7.2.9,fir,default,10.7.2.0/24,52-54-00-00-07-0A,Used,No
Lab,10.7.2.1,router,default,10.7.2.0/24,,Used,Yes`);
  const added = await site.added('kind', 'vlan', 'gateway');
  assert.deepEqual(added, ['10.7.0.0/16 container', '10.7.1.0/24 network 71', '10.7.2.0/24 network 10.7.2.1']);
  assert.deepEqual(await site.held('hostname', 'mac'), ['10.7.2.9 fir 52:54:00:00:07:0a']);
});

describe('ippool import of static hosts', () => {
  for (const [format, text] of Object.entries(CONFIGURATIONS)) {
    it(`import reads static DHCP hosts from a ${format} configuration, whatever the file's encoding and line endings`, async (t) => {
      const site = await startSite(t);
      const output = await site.import(text);
      const lineOf = (part: string) => text.slice(0, text.indexOf(part)).split('\n').length;
      assert.match(output, new RegExp(`Reserved line ${lineOf('10.7.0.100')}: .*dynamic range`));
      assert.match(output, new RegExp(`Left out line ${lineOf('07:0c')}: the host ash has no fixed address`));
      assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1']);
      const held = ['10.7.0.10 fir 52:54:00:00:07:0a', '10.7.0.11 oak 52:54:00:00:07:0b'];
      assert.deepEqual(await site.held('vm_id', 'hostname', 'mac'), held);
      for (const save of Object.values(SAVED)) {
        assert.match(await site.import(save(text)), / 0 allocations \([34] already there/);
      }
      await site.import(text, '--map', 'name=vm_id');
      assert.equal((await site.run('allocate', '--vm', 'oak', '-c', '10.7.0.0/24', '-q')).stdout, '10.7.0.11\n');
    });
  }

  it('import prints the command that sets the gateway if the file specifies one and the existing network has none', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: '10.7.0.0/24' });
    assert.match(await site.import(CONFIGURATIONS.libvirt), /network update 10.7.0.0\/24 --gateway 10.7.0.1\n/);
  });

  it('import reads a hosts file', async (t) => {
    const site = await startSite(t);
    const output = await site.import('127.0.0.1 localhost\nff02::1 all\n10.6.0.9\tfir www # rack\n192.0.2.9 far');
    assert.match(output, /1 allocation \(3 left out\)/);
    assert.deepEqual(await site.held('hostname', 'aliases'), ['10.6.0.9 fir www']);
  });

  it('import explains why it cannot read a file, such as a DHCP lease file or a malformed dhcpd configuration', async (t) => {
    const site = await startSite(t);
    for (const [text, message] of [
      ['<domain><name>fir</name></domain>', /root <domain>.*virsh net-dumpxml/],
      ['0 52:54:00:00:07:0a 10.6.0.9 fir *', /lease file.*ippool observe/],
      ['lease 10.6.0.9 { ends never; }', /lease file.*ippool observe/],
      ['{"Dhcp4": {\n<?include "hosts.json"?>}}', /line 2 includes another file/],
      ['host fir {\n hardware ethernet 52:54:00:00:07:0a\n fixed-address 10.6.0.9; }', /line 2 lacks the ;/],
      [`${'group {'.repeat(100)} host fir { fixed-address 10.6.0.9; }`, /nested deeper/],
      [`<network>${'<a>'.repeat(100)}</network>`, /nested deeper/],
    ] as const) {
      const { code, stderr } = await site.tryImport(text);
      assert.equal(code, 1, text);
      assert.match(stderr, message);
    }
  });
});

describe('ippool import of its own exports', () => {
  it("import reads ippool's JSON export in UTF-16, and with sorted keys", async (t) => {
    const source = await startSite(t);
    await source.client.networks.add({ cidr: '10.7.0.0/24', name: 'lab' });
    const { stdout } = await source.run('export');
    const sorted = JSON.stringify(
      Object.fromEntries(Object.entries(JSON.parse(stdout) as object).sort()),
      undefined,
      2,
    );
    for (const content of [...Object.values(SAVED).map((save) => save(stdout)), sorted]) {
      const site = await startSite(t);
      await site.import(content);
      assert.deepEqual(await site.added('id', 'name'), await source.added('id', 'name'));
    }
  });

  it('importing a CSV export restores floating addresses, VM hosts, and allocations in deprecated networks', async (t) => {
    const source = await startSite(t);
    const site = await startSite(t);
    const { id: network } = await source.client.networks.add({ cidr: '10.7.0.0/24' });
    await source.client.allocations.create({ network, vm_id: 'fir', nic: 'vip', ip: '10.7.0.9', floating: true });
    await source.client.allocations.create({
      network,
      vm_id: 'oak',
      host: 'kvm7',
      labels: { a: 'b ' },
      description: '-',
    });
    await source.client.networks.update(network, { status: 'deprecated' });
    await site.import((await source.run('export', '--networks')).stdout);
    const output = await site.import((await source.run('export', '--format', 'csv')).stdout);
    assert.equal(output, 'Imported 0 networks and 2 allocations\n');
    const fields = ['vm_id', 'nic', 'floating', 'host', 'description'];
    assert.deepEqual(await site.held(...fields), ['10.7.0.2 oak kvm7 -', '10.7.0.9 fir vip true']);
    for await (const { labels } of site.client.allocations.list({ vm_id: 'oak' })) {
      assert.deepEqual(labels, { a: 'b ' });
    }
    assert.deepEqual(await site.added('status'), ['10.7.0.0/24 deprecated']);
  });
});
