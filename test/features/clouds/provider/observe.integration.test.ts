import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { DiscoveredResource } from '../../../../src/api/schemas/discovery.ts';
import { runCli } from '../../../support/cli.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { FakeProxmox } from './proxmox/fake.ts';

describe('ippool observe', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-observe-'));
  let server: Server;
  before(async () => (server = await startServer({ args: ['--data', join(folder, 'data')] })));
  after(async () => {
    await server.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const observe = async (words: string, expected = 0, stdin = ''): Promise<string> => {
    const options = { env: { IPPOOL_SERVER: server.url }, cwd: folder, stdin };
    const { code, stdout, stderr } = await runCli(['observe', ...words.split(' ')], options);
    assert.equal(code, expected, `${words}: ${stderr}`);
    return stdout + stderr;
  };
  const statusesOf = async (provider: string) => {
    const response = await fetch(`${server.url}/api/v1/discovery/resources?provider=${provider}`);
    const found = (await response.json()) as DiscoveredResource[];
    return Object.fromEntries(found.map(({ resource, status }) => [resource.id, status]));
  };

  it('"ippool observe" uploads a dnsmasq lease file, changes nothing when repeated, and marks leases that left the file as stale', async () => {
    const first = '0 52:54:00:00:00:01 10.0.0.1 a *\n';
    const second = '0 52:54:00:00:00:02 10.0.0.2 * *\n';
    write('leases', first + second);
    assert.match(await observe('--name dhcp leases --dry-run'), /"complete": true/);
    assert.match(await observe('--name dhcp leases'), /^Sync 1 of dhcp \(succeeded\):\n.* 2\n.* 2 new\n$/);
    assert.match(await observe('--name dhcp leases'), /Changes: +none/);

    write('leases', `${first}0 oops`);
    assert.match(await observe('--name dhcp leases', 1), /^ippool: leases: line 2 /);
    await observe('--name dhcp --partial -', 0, first);
    assert.deepEqual(await statusesOf('dhcp'), { '10.0.0.1': 'active', '10.0.0.2': 'active' });
    await observe('--name dhcp -', 0, first);
    assert.deepEqual(await statusesOf('dhcp'), { '10.0.0.1': 'active', '10.0.0.2': 'stale' });
  });

  it('"ippool observe" uploads the contents of a phpIPAM CSV export as discovered resources', async () => {
    write('addresses.csv', 'Section,IP Address,Subnet\r\nOffice,10.1.0.7,10.1.0.0/24\r\n');
    assert.match(await observe('--name phpipam addresses.csv'), /3 new/);
  });

  it('"ippool observe" does not mark Proxmox resources as stale if an offline node or a 403 prevented it from reading them', async (t) => {
    const fake = await FakeProxmox.start();
    t.after(() => fake.close());
    for (const [name, text] of Object.entries(fake.secrets)) write(name, text);
    fake.nodes.set('pve2', 'online');
    fake.vnets.set('lab', { zone: 'z', subnets: [] });
    fake.guests.set(100, { type: 'lxc', node: 'pve2', config: {} });
    const words = `--name pve --type proxmox --secrets . --set url=${fake.settings.url} --set token=token --set ca=ca`;
    await observe(words);

    fake.nodes.set('pve2', 'offline');
    fake.intercept = (path) => (path.includes('/sdn/') ? 403 : undefined);
    assert.match(await observe(words, 1), /Warning: onprem:pve network: .* 403/);
    assert.deepEqual(await statusesOf('pve'), { lab: 'active', 100: 'active' });

    fake.intercept = undefined;
    fake.nodes.delete('pve2');
    fake.guests.clear();
    await observe(words);
    assert.deepEqual(await statusesOf('pve'), { lab: 'active', 100: 'stale' });
  });

  for (const [words, message] of [
    ['leases', /--name/],
    ['--name a', /files or a --type/],
    ['--name a absent', /Cannot read absent/],
    ['--name a --set uri=x leases', /--set has no effect/],
    ['--name a --type libvirt leases', /--type cannot be combined with files/],
    ['--name a --type libvirt --set url=x', /settings\.url is unknown/],
  ] as const) {
    it(`"ippool observe" refuses the arguments "${words}" and explains why`, async () => {
      assert.match(await observe(words, 2), message);
    });
  }
});
