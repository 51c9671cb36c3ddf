import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

const table = (...rows: string[]) =>
  ['', `|${rows[0]}|`, '|-|-|', ...rows.slice(1).map((row) => `|${row}|`), '\n'].join('\n');
const HOSTS = table('Hostname|IP', 'fir|10.7.0.20');
const NETWORKS = table('Name|Subnet', 'lab|10.7.0.0/24', 'office|10.8.0.0/24');

describe('the gateway in a file', () => {
  it('a network of --add-network gets the router of a DHCP configuration that has no netmask', async (t) => {
    const site = await startSite(t);
    const host = 'dhcp-range=10.7.0.100,10.7.0.199,1h\ndhcp-host=02:00:00:00:07:01,fir,10.7.0.20';
    for (const file of [
      `dhcp-option=option:router,10.7.0.254\n${host}`,
      `dhcp-option=tag:lab,3,10.7.0.254\ndhcp-option=6,10.7.0.3\n${host}`,
      `dhcp-option="3,10.7.0.254"\n${host}`,
      `dhcp-option=3,10.7.0.254\ndhcp-host=edge,10.7.0.254\n${host}`,
      'option routers 10.7.0.254;\nhost fir { fixed-address 10.7.0.20; }',
    ]) {
      assert.doesNotMatch(await site.import(file, '--add-network', '10.7.0.0/24'), /names no gateway|254 is only/);
      assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.254'], file);
      await site.clear();
    }
  });

  it('each network of a list gets the gateway that the text names in it', async (t) => {
    const site = await startSite(t);
    for (const text of [
      '## Lab\n\n- Gateway: 10.7.0.1\n\n## Office\n\n- **Default gateway:** `10.8.0.1`, DNS: 10.8.0.2',
      'Gateway (lab): 10.7.0.1/24\nThe router is at 10.8.0.1. The old gateway 10.8.0.9 is off.',
      'DNS is 10.7.0.2, and 10.7.0.1 is the gateway.\n10.8.0.1 (router)\nStatic route via gateway 10.8.0.7',
      '10.7.0.1 - gateway, 10.7.0.2 - DNS\n10.8.0.1 (gateway), 10.8.0.2 (DNS)',
      'Gateway for VLAN 7: 10.7.0.1\nGateway/DNS: 10.8.0.1',
      'Lab gateway: 10.7.0.1\nZigbee gateway: 10.7.0.40\nDefault route: 10.8.0.1',
      table('VLAN|Gateway|DNS', '7|10.7.0.1|10.7.0.2', '8|10.8.0.1|10.8.0.2'),
    ]) {
      assert.match(await site.import(NETWORKS + text), /10.7.0.0\/24 gets the gateway 10.7.0.1/, text);
      assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1', '10.8.0.0/24 10.8.0.1'], text);
      await site.clear();
    }
  });

  it('a former gateway, a next hop, or a device that is called a gateway does not become the gateway', async (t) => {
    const site = await startSite(t);
    for (const text of [
      'Zigbee gateway: 10.7.0.40',
      'Tailscale subnet router: 10.7.0.40',
      '~~Gateway: 10.7.0.1~~',
      'Gateway (old): 10.7.0.1',
      'Previous default gateway: 10.7.0.1',
      table('Destination|Gateway', '192.168.0.0/16|10.7.0.9'),
    ]) {
      assert.match(await site.import(NETWORKS + text), /is only mentioned/, text);
      assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24', '10.8.0.0/24'], text);
      await site.clear();
    }
  });

  it('import advises network update for a gateway that is ambiguous, belongs to a VM, or is for an existing network', async (t) => {
    const site = await startSite(t);
    for (const [file, isStored] of [
      [`${NETWORKS}Gateway: 10.7.0.1\nRouter: 10.7.0.254`],
      [`${NETWORKS}Gateway: 10.7.0.1\n${table('vm_id|ip', 'edge|10.7.0.1')}`],
      [`${HOSTS}Gateway: 10.7.0.1`, true],
      ['Subnet,Gateway\n10.7.0.0/24,10.7.0.1', true],
    ] as [string, boolean?][]) {
      if (isStored) await site.client.networks.add({ cidr: '10.7.0.0/24' });
      assert.match(await site.import(file), /ippool network update 10.7.0.0\/24 --gateway 10.7.0.1\n/, file);
      assert.equal((await site.added('gateway'))[0], '10.7.0.0/24', file);
      await site.clear();
    }
  });
});

describe('an ordinary table', () => {
  it("an odd row is named and left out, unless the table has ippool's own headings or --strict is given", async (t) => {
    const site = await startSite(t);
    const sheet = (heading: string) => table(`Name|${heading}`, 'fir|10.6.0.20', 'tunnel|10.9.0.0/24', 'oak|10.6.0.21');
    assert.equal((await site.tryImport(sheet('ip'))).code, 1);
    for (const heading of ['Address or CIDR', 'IPv4', 'Mgmt IP']) {
      assert.equal((await site.tryImport(sheet(heading), '--strict')).code, 1);
      assert.match(await site.import(sheet(heading)), /Left out line 5: 10.9.0.0\/24 is a network/);
      assert.deepEqual(await site.held('hostname'), ['10.6.0.20 fir', '10.6.0.21 oak']);
      await site.clear();
    }
  });

  it('in Markdown, a row that resembles a header does not replace the row above the rule', async (t) => {
    const site = await startSite(t);
    for (const rows of [
      ['.0|Unusable|Network address', '.20 to .29|Printers|Static'],
      ['First|Gateway|Network', '10.6.0.30-39|Printers|Static'],
    ]) {
      const output = await site.import(table('Suffix|Meaning|Sort', ...rows) + table('VM|IP', 'fir|10.6.0.20'));
      assert.match(output, /Ignored .*table at line 2/);
      assert.deepEqual(await site.held('vm_id'), ['10.6.0.20 fir']);
      await site.clear();
    }
  });

  it('in Markdown, a converted spreadsheet still has its header below a title', async (t) => {
    const site = await startSite(t);
    await site.import(table('Inventory|Unnamed: 1|Unnamed: 2', 'Name|IP|Rack', 'fir|10.6.0.20|B2'));
    assert.deepEqual(await site.held('hostname'), ['10.6.0.20 fir']);
  });

  it('a column such as Device gives the names', async (t) => {
    const site = await startSite(t);
    const headings = ['Device', 'System', 'Component', 'switch_name', 'Device/Host', 'Host / Device', 'Server'];
    for (const [header, first, second] of [
      ...headings.map((heading) => [heading, 'fir', 'oak']),
      ['System,Device', 'Debian 12,fir', 'Windows 11,oak'],
      ['Device,System', 'br0,fir', 'wlan0,oak'],
      ['Device,Switch', 'fir,sw1', 'oak,sw2'],
      ['Device,Hostname', 'nas,fir', 'tv,oak'],
    ]) {
      await site.import(`${header},IP\n${first},10.6.0.20\n${second},10.6.0.21`);
      assert.deepEqual(await site.held('vm_id', 'hostname'), ['10.6.0.20 fir', '10.6.0.21 oak'], header);
      await site.clear();
    }
  });

  it('an ambiguous column of devices gives no names, and the advised --map reads it', async (t) => {
    const site = await startSite(t);
    for (const sheet of [
      'Device,Component,IP\nfir,bmc,10.6.0.20\noak,nic,10.6.0.21',
      'Device,IP\nfir,10.6.0.20\nfir,10.6.0.21',
    ]) {
      const flag = /is not read as names.* add --map '(.*)'/.exec(await site.import(sheet))?.[1] ?? assert.fail(sheet);
      assert.deepEqual(await site.held('hostname'), ['10.6.0.20', '10.6.0.21']);
      await site.import(sheet, '--map', flag);
      assert.equal((await site.held('hostname'))[0], '10.6.0.20 fir');
      await site.clear();
    }
  });
});

describe("a router's dynamic range", () => {
  for (const [format, file] of Object.entries({
    'a note': `DHCP: 10.6.0.2-10.6.0.99${table('Hostname|IP', 'fir|10.6.0.20')}`,
    'descending order': 'dhcp-range=10.6.0.99,10.6.0.2\ndhcp-host=02:00:00:00:06:01,fir,10.6.0.20',
    dnsmasq: 'dhcp-range=10.6.0.2,10.6.0.99\ndhcp-host=02:00:00:00:06:01,fir,10.6.0.20',
  })) {
    it(`the reservation that import --reserve none advises for a range in ${format} keeps VMs out, and admits static leases`, async (t) => {
      const site = await startSite(t);
      const command =
        /run ippool (reservation add .*)/.exec(await site.import(file, '--reserve', 'none'))?.[1] ?? assert.fail();
      assert.match((await site.run('reservation', 'add', '10.6.0.20')).stderr, /reserve a wider range/);
      assert.equal((await site.run(...command.split(' '))).code, 0);
      assert.match((await site.run('reservation', 'add', '10.6.0.30-10.6.0.39')).stderr, /already keeps VMs out/);
      await site.import(file);
      const lease = 'Hostname,IP Address\noak,10.6.0.21';
      assert.match(await site.import(lease), /ippool import --set-aside records it/);
      await site.import(lease, '--set-aside');
      await site.run('allocate', '--ip', '10.6.0.22', '--hostname', 'elm', '--set-aside');
      await site.run('allocate', '--vm', 'vm1', '--hostname', 'vm1');
      assert.deepEqual(await site.held('hostname'), [
        '10.6.0.100 vm1',
        '10.6.0.20 fir',
        '10.6.0.21 oak',
        '10.6.0.22 elm',
      ]);
    });
  }
});
