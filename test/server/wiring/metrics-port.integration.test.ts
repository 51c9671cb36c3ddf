import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startServer } from '../../support/server.ts';

describe('--metrics-port', () => {
  it('--metrics-port serves only metrics, without a token, to this machine', async () => {
    const server = await startServer({ args: ['--memory', '--metrics-port', '0'] });
    try {
      const token = { name: 'anna', role: 'admin' };
      const headers = { 'Content-Type': 'application/json' };
      const made = await fetch(`${server.url}/api/v1/tokens`, { method: 'POST', headers, body: JSON.stringify(token) });
      assert.equal(made.status, 201);
      assert.equal((await fetch(`${server.url}/metrics`)).status, 401);
      const url = /"metrics":"([^"]+)"/.exec(server.stdout())?.[1] ?? '';
      const response = await fetch(url);
      assert.match(await response.text(), /^ippool_build_info\{version="[^"]+"\} 1$/m);
      assert.equal((await fetch(new URL('/api/v1/networks', url))).status, 404);
    } finally {
      await server.stop();
    }
  });

  it('the error for a metrics port in use names --metrics-port', async () => {
    const server = await startServer({ args: ['--memory'] });
    try {
      const started = startServer({ args: ['--memory', '--metrics-port', new URL(server.url).port] });
      await assert.rejects(started, /another process listens there: stop it, or choose another --metrics-port/);
    } finally {
      await server.stop();
    }
  });

  it('--metrics-port off disables the metrics', async () => {
    const server = await startServer({ args: ['--memory', '--metrics-port', 'off'] });
    try {
      assert.equal((await fetch(`${server.url}/metrics`)).status, 404);
    } finally {
      await server.stop();
    }
  });
});
