import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

it('audit and history warn on standard error only if their default limit has cut the list', async (t) => {
  const { admin, url } = await startSite(t);
  await admin.networks.add({ name: 'wide', cidr: '10.60.0.0/24' });
  const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });
  const allocate = (nics: readonly string[]) =>
    admin.allocations.bulk({ requests: nics.map((nic) => ({ network: 'wide', vm_id: 'router', nic })) });
  const list = async (command: string) => {
    const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret };
    const { code, stdout, stderr } = await ippool([...command.split(' '), '-o', 'csv'], { env });
    assert.equal(code, 0, stderr);
    return { rows: stdout.trim().split('\n').length - 1, stderr };
  };
  const commands = ['audit --action ip_allocated', 'history --vm router'];

  await allocate(Array.from({ length: 100 }, (_, index) => `eth${index}`));
  for (const command of commands) assert.deepEqual(await list(command), { rows: 100, stderr: '' }, command);

  await allocate(['last']);
  for (const command of commands) {
    const { rows, stderr } = await list(command);
    assert.equal(rows, 100);
    assert.match(stderr, /^Warning: Only the newest 100 .* --limit/);
    assert.deepEqual(await list(`${command} --limit 100`), { rows: 100, stderr: '' });
    assert.deepEqual(await list(`${command} --limit 500`), { rows: 101, stderr: '' });
  }
});
