import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { startServer } from '../../support/server.ts';

it('a server whose heap is nearly full refuses to create networks, but still allocates single addresses and makes backups', async (t) => {
  const data = mkdtempSync(join(tmpdir(), 'ippool-heap-'));
  const start = () => startServer({ args: ['--data', data], env: { NODE_OPTIONS: '--max-old-space-size=128' } });
  let server = await start();
  t.after(async () => {
    await server.kill('SIGKILL');
    rmSync(data, { recursive: true });
  });
  const post = async (path: string, body: object) => {
    const headers = { 'Content-Type': 'application/json' };
    const response = await fetch(`${server.url}/api/v1${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    return { status: response.status, text: await response.text() };
  };
  const carve = () => post('/networks/spare/children', { prefix_length: 28, count: 1000 });

  assert.equal((await post('/networks', { kind: 'container', cidr: '11.0.0.0/8', name: 'spare' })).status, 201);
  assert.equal((await post('/ip/allocate', { vm_id: 'running' })).status, 201);
  let carved = 0;
  let response = await carve();
  for (; response.status === 201; response = await carve()) carved += 1000;
  assert.equal(response.status, 507, response.text);
  assert.match(response.text, /--max-old-space-size/);
  assert.ok(carved >= 10_000, `only ${carved} networks`);
  t.diagnostic(`${carved} networks`);

  const push = (id: string) => {
    const listings = [{ kind: 'vm', complete: true, resources: [{ kind: 'vm', id }] }];
    return post('/discovery/observations', { provider: 'pushed', listings });
  };
  // Another garbage collection may have made some room.
  for (let attempt = 0; (await push(`vm-${attempt}`)).status !== 507; attempt++) {
    assert.ok(attempt < 20, 'observations are still accepted');
    await carve();
  }

  // A network takes more of the heap once it is used.
  const fill = (first: number) => {
    const requests = Array.from({ length: 500 }, (_, n) => {
      const base = (first + n) * 16;
      return { network: `11.${base >> 16}.${(base >> 8) & 255}.${base & 255}/28`, vm_id: `vm-${base}` };
    });
    return post('/allocations/bulk', { requests, atomic: true });
  };
  let used = 0;
  for (response = await fill(used); response.status < 300; response = await fill(used)) used += 500;
  assert.equal(response.status, 507, response.text);
  assert.ok(used >= 1000, `only ${used} networks are in use`);
  t.diagnostic(`${used} networks in use`);

  for (const vm_id of ['before', 'after']) {
    if (vm_id === 'after') {
      await server.stop();
      server = await start();
    }
    assert.equal((await post('/ip/allocate', { vm_id: 'running' })).status, 200);
    assert.equal((await post('/ip/allocate', { vm_id })).status, 201);
    const backup = await (await fetch(`${server.url}/api/v1/backup?history=false`)).text();
    assert.match(backup.slice(-200), /^\{"end":/m);
  }
});
