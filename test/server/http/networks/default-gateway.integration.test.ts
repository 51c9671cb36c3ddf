import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { runCli } from '../../../support/cli.ts';
import { startServer } from '../../../support/server.ts';

describe('--default-gateway', () => {
  const rows: readonly [args: string[], request: object, expected: string | null][] = [
    [[], { cidr: '10.1.0.0/24' }, null],
    [['--default-gateway', 'none'], { cidr: '10.1.0.0/24' }, null],
    [['--default-gateway', 'first'], { cidr: '10.1.0.0/24' }, '10.1.0.1'],
    [['--default-gateway', 'last'], { cidr: '10.1.0.0/24' }, '10.1.0.254'],
    [['--default-gateway', 'first'], { cidr: '10.1.0.0/24', gateway: 'none' }, null],
    [['--default-gateway', 'first'], { cidr: '10.1.0.0/24', gateway: '10.1.0.9' }, '10.1.0.9'],
    [['--default-gateway', 'first'], { cidr: '10.1.0.0/31' }, null],
  ];
  for (const [args, request, expected] of rows) {
    it(`with the server's --default-gateway ${args[1] ?? 'absent'}, a network that is added as ${JSON.stringify(request)} gets the gateway ${expected}`, async (t) => {
      const server = await startServer({ args: ['--memory', ...args] });
      t.after(() => server.kill('SIGKILL'));
      const headers = { 'Content-Type': 'application/json' };
      const response = await fetch(`${server.url}/api/v1/networks`, {
        method: 'POST',
        body: JSON.stringify(request),
        headers,
      });
      assert.equal(response.status, 201);
      assert.equal(((await response.json()) as Network).gateway, expected);
    });
  }

  it('the server refuses to start if --default-gateway is an IP address instead of "first", "last", or "none"', async () => {
    const { code, stderr } = await runCli(['--memory', '--port', '0', '--default-gateway', '10.1.0.1']);
    assert.notEqual(code, 0);
    assert.match(stderr, /^ippool: --default-gateway [^\n]+ first, last, or none[^\n]*\n$/);
  });
});
