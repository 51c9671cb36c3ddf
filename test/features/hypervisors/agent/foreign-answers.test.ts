import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const IP = '10.9.0.2';
const errorOf = (code: string, details = {}) => JSON.stringify({ error: 'No', code, details, request_id: 'r1' });

/** vm1 has run on hv1. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1'), dnsmasqOf: withoutProcess }).start();
  await hv.boot(1);
  await hv.agent.vms.stopped('vm1');
  const { handler } = app;
  /** @param only the beginning of the requests that get this answer */
  const answer = (status: number, body: string, only = '') => {
    app.handler = (request, response) =>
      `${request.method} ${request.url}`.startsWith(only)
        ? response.writeHead(status).end(body)
        : handler(request, response);
  };
  return { app, admin, hv, answer };
}

describe('a known VM', () => {
  it("an agent starts a VM from its cache if it gets a proxy's error page, a malformed response, or an API error that is not about the VM", async (t) => {
    const { hv, answer } = await start(t);
    const answers = [
      ...[400, 403, 404, 405, 407, 421].map((status) => [status, '<html>nginx</html>'] as const),
      [200, '{}'],
      [204, ''],
      [404, errorOf('route_not_found')],
      [403, errorOf('certificate_required')],
      [400, errorOf('invalid_request', { field: 'Host' })],
      [401, errorOf('unauthorized')],
      [409, errorOf('conflict')],
    ] as const;
    for (const [status, body] of answers) {
      answer(status, body);
      const { isCached, vm } = await hv.agent.starts.start(hv.vm(1));
      assert.deepEqual([isCached, vm.nics[0]?.addresses[0]?.ip], [true, IP], `${status} ${body}`);
    }
  });

  it("if the service rejects the agent's HTTP Host header, the agent starts a VM from its cache, but no new VM", async (t) => {
    const { app, hv } = await start(t);
    const { handler } = app;
    app.handler = (request, response) => {
      request.headers.host = 'renamed.example';
      return handler(request, response);
    };
    await assert.rejects(hv.boot(2), { code: 'foreign_origin' });
    assert.equal(await hv.boot(1), IP);
  });

  it('if the service refuses a VM start because it is waiting to hear from another host, the agent retries instead of using its cache', async (t) => {
    const { app, hv } = await start(t);
    const { handler } = app;
    app.handler = (request, response) => {
      if (request.method !== 'PUT' || !request.url?.endsWith('/vms/vm1')) return handler(request, response);
      app.handler = handler;
      return response.writeHead(409).end(errorOf('host_mismatch', { host: 'hv2', awaited: ['hv2'] }));
    };
    assert.equal((await hv.agent.starts.start(hv.vm(1))).isCached, false);
  });

  it('an agent does not start a VM from its cache if the service refuses the start, even if a proxy replaces the error body', async (t) => {
    const { hv, answer } = await start(t);
    const conflicts = ['host_mismatch', 'address_taken', 'address_reserved', 'address_mismatch', 'mac_taken'];
    const answers = [
      ...conflicts.map((code) => [409, errorOf(code)] as const),
      [409, '<html>Conflict</html>'],
      [503, errorOf('pool_exhausted')],
      [403, errorOf('forbidden')],
      [404, errorOf('host_not_found')],
      [400, errorOf('invalid_request', { field: 'nics[0].ips' })],
      [409, errorOf('host_conflict')],
    ] as const;
    for (const [status, body] of answers) {
      answer(status, body);
      // A slow answer counts as none, so the test asks until one is in time.
      await eventually(() => assert.rejects(hv.boot(1), { status }, body));
    }
  });
});

describe('the 404 of a proxy', () => {
  it("if a proxy's 404 response keeps a new VM from starting, the agent's error says that a proxy answered instead of the service", async (t) => {
    const { hv, answer } = await start(t);
    answer(404, '<html>nginx</html>');
    await assert.rejects(hv.boot(2), {
      message: /^A proxy .* status 404 in place of the service\. Without the service/,
    });
  });

  it("an agent keeps a guest's DHCP entry if a proxy, rather than the service, answers 404 to a request about the VM", async (t) => {
    const { admin, hv, answer } = await start(t);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    answer(404, '<html>nginx</html>', 'PUT /api/v1/hosts/hv1/vms/');
    await hv.start();
    await hv.agent.reconciler.reconcile('vm1');
    assert.deepEqual(hv.lines('dhcp'), [`${macOf(1)},id:*,${IP}`]);
  });
});
