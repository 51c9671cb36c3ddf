import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

it('ippool drift list exits with 1 after an imported subnet changes at the provider, and with 0 once the user ignores that drift', async (t) => {
  const server = await startService();
  t.after(() => server.stop());
  const { discovery, drift } = new Client({ server: server.url });
  const output = async (words: string, expected = 0): Promise<string> => {
    const { code, stdout, stderr } = await ippool(words.split(' '), { env: { IPPOOL_SERVER: server.url } });
    assert.equal(code, expected, `${words}: ${stderr}`);
    return stdout + stderr;
  };
  const report = (cidr: string) =>
    discovery.push({
      provider: 'lab',
      listings: [
        { kind: 'network', resources: [{ kind: 'network', id: 'n', cidrs: [] }] },
        { kind: 'subnet', resources: [{ kind: 'subnet', id: 's', name: 'web', network: 'n', cidrs: [cidr] }] },
        { kind: 'address', resources: [{ kind: 'address', id: 'a', ip: '10.1.0.9', source: 'lease', network: 'n' }] },
      ].map((listing) => ({ ...listing, complete: true })) as Parameters<typeof discovery.push>[0]['listings'],
    });

  await report('10.1.0.0/24');
  await output('rule set apart --provider lab --to-vrf {provider}-{id}');
  assert.match(await output('mapping list'), /^res-\w+ +n +lab .* lab-n +rule$/m);
  assert.match(
    await output('drift import'),
    /possible +Add network 10.1.0.0\/24 as web to the VRF lab-n\n.* 1 change, and then allocates 1 address/,
  );
  assert.match(await output('drift import --provider lab --apply'), /^2 changes applied\.$/m);

  await report('10.1.0.0/23');
  const [id = ''] = /drift-\w+/.exec(await output('drift list', 1)) ?? [];
  assert.match(await output(`drift show ${id}`), /^Addresses +10.1.0.0\/23 +10.1.0.0\/24$/m);
  assert.match(await output(`drift decline ${id} --apply`, 1), /failed .* use correct or unlink/);
  await output(`drift ignore ${id} --reason soon --until 2999-01-01`);
  assert.equal(await output('drift list'), 'No drift found.\n');
  await output(`drift correct ${id} --apply`);
  assert.deepEqual(
    (await drift.links()).map(({ cidr }) => cidr),
    ['10.1.0.0/23'],
  );
  await output('link delete web');
  assert.match(await output('drift summary'), /^1 open drift \(1 info\):\n {2}unlinked: +1\n$/);
});
