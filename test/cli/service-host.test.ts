// What the commands on hv2 say while hv1, which ran the service, is dead.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { serveSocket } from '../../src/features/hypervisors/agent/hooks/socket.ts';
import { findLocalVms } from '../../src/features/hypervisors/agent/vm-facts.ts';
import { withDefaults } from '../../src/features/hypervisors/agent/settings.ts';
import { unreachableRemedy } from '../../src/cli/connect/unreachable.ts';
import { printLocalFacts } from '../../src/cli/why/local-chain.ts';
import { Output } from '../../src/cli/output/output.ts';
import { LibvirtHost } from '../features/hypervisors/agent/libvirt/stand-in.ts';
import { macOf, uuidOf } from '../features/hypervisors/agent/libvirt/xml.ts';
import { startLan } from '../features/hypervisors/agent/service.ts';
import { startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const RECOVERY = /ippool setup server --restore FOLDER/;

async function listen(t: TestContext) {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return { server, url: `https://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function deadUrl(t: TestContext): Promise<string> {
  const { server, url } = await listen(t);
  await once(server.close(), 'close');
  return url;
}

/** hv2 has the running `vm1`, and then loses the service. */
async function cutOffHost(t: TestContext): Promise<LibvirtHost> {
  const site = await startLan(t);
  const hv2 = await new LibvirtHost(t, 'hv2', site.url, await site.tokenOf('hv2')).startAgent();
  await hv2.start(1);
  return hv2.startAgent('unreachable');
}

describe('a refused start', () => {
  it('if a VM cannot start because the service is down, the error suggests starting or unblocking it, then a restore, and "ippool force" last', async (t) => {
    const hv2 = await cutOffHost(t);
    await assert.rejects(
      hv2.start(2),
      /firewall.*systemctl enable --now ippool.*ippool setup server --restore FOLDER.*ippool force/,
    );
  });
});

describe('host declare-dead', () => {
  const remedy = (server: string, deadHost?: string) =>
    unreachableRemedy('http://127.0.0.1:8080', {}, { deadHost, agent: withDefaults({ server, bindings: [] }) });

  it('if "host declare-dead" cannot connect because the service ran on the dead host, the error says so and advises recovering the service', async (t) => {
    const text = await remedy(await deadUrl(t), 'localhost');
    assert.match(text, /ran on localhost/);
    assert.match(text, RECOVERY);
    assert.doesNotMatch(text, /ippool login/);
  });

  it('host declare-dead advises recovering the service first if --server points to the dead host', async (t) => {
    const { code, stderr } = await ippool(['host', 'declare-dead', 'localhost', '--server', await deadUrl(t)]);
    assert.equal(code, 3);
    assert.match(stderr, /ran on localhost\. Recover it first/);
  });

  it('if the unreachable service and the dead host have different IPs, "host declare-dead" does not claim that the service ran on that host', async () => {
    const server = 'https://192.0.2.1:8080';
    const agent = withDefaults({ server, bindings: [] });
    const text = await unreachableRemedy(server, {}, { deadHost: '192.0.2.2', agent });
    assert.match(text, RECOVERY);
    assert.doesNotMatch(text, /ran on/);
  });

  it('if "host declare-dead" cannot connect, but the service responds at the URL in the local agent\'s settings, the error advises "ippool login"', async (t) => {
    const { url } = await listen(t);
    assert.match(await remedy(url, 'localhost'), /run ippool login https:/);
  });
});

describe('why', () => {
  it('if the service is unreachable, "ippool why" shows the local agent\'s information on a VM given by name, UUID, IP, or MAC', async (t) => {
    const hv2 = await cutOffHost(t);
    await assert.rejects(hv2.start(2));
    const folder = mkdtempSync(join(tmpdir(), 'why-'));
    const path = join(folder, 'agent.sock');
    const socket = await serveSocket(path, {
      'POST /find': (text) => JSON.stringify(findLocalVms(hv2.hv.agent, text)),
    });
    t.after(() => socket.close().then(() => rmSync(folder, { recursive: true })));
    const why = async (text: string) => {
      let printed = '';
      const stderr = { write: (line: string) => Boolean((printed += line)) };
      await printLocalFacts(new Output({ stdout: { write: assert.fail }, stderr }, { format: 'table' }), path, text);
      return printed;
    };

    for (const text of ['vm1', uuidOf(1).toUpperCase(), '10.9.0.2', macOf(1)]) {
      assert.match(await why(text), /^VM vm1 [^]*Running[^]*10\.9\.0\.2[^]*Works without the service/, text);
    }
    assert.match(await why('vm2'), /None on this host[^]*Needs the service[^]*Refused +Cannot reach/);
    assert.equal(await why('vm3'), '');
  });
});

describe('after the restore, while hv3 has the old URL', () => {
  const RECONNECT_FIRST = /run this on hv3: ippool setup libvirt --server NEW_URL.*Only if hv3 .* declare-dead hv3/;

  async function start(t: TestContext) {
    const site = await startSite(t);
    const hv2 = await site.register(2);
    const hv3 = await site.register(3);
    await hv3.declare(3);
    const done = site.restore();
    return { ...site, hv2, done };
  }

  it('while a restored service refuses allocations until agents reconnect, the error names their hosts and says how to reconnect them', async (t) => {
    const { admin, hv2, done } = await start(t);
    await assert.rejects(
      admin.allocations.create({ network: 'lan', vm_id: 'a' }),
      /from hv2 \(agent\), hv3 \(agent\).*--server NEW_URL/,
    );
    await hv2.report(done);
    const message = /run this on hv3: ippool setup libvirt --server NEW_URL.*ippool resume hv3/;
    await assert.rejects(hv2.declare(2), { code: 'agents_pending', message });
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'a' }), message);
  });

  it('after the service is restored elsewhere, host show and ippool why both advise reconnecting a host that still has the old URL', async (t) => {
    const { admin, url } = await start(t);
    const { secret } = await admin.tokens.create({ name: 'operator', role: 'admin' });
    const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret };
    assert.match((await ippool(['host', 'show', 'hv3'], { env })).stderr, RECONNECT_FIRST);
    const { links } = await admin.vms.why('vm3');
    assert.match(links.find(({ link }) => link === 'agent')?.remedy ?? '', RECONNECT_FIRST);
  });

  it('while a restored service refuses allocations until agents reconnect, the error does not name their hosts to a limited token', async (t) => {
    const { admin, clientWith } = await start(t);
    const { secret } = await admin.tokens.create({ name: 'script', role: 'allocator', networks: ['lan'] });
    const error = await clientWith(secret)
      .allocations.create({ network: 'lan', vm_id: 'a' })
      .then(assert.fail, (refusal) => refusal);
    assert.equal(error.code, 'agents_pending');
    assert.doesNotMatch(JSON.stringify([error.message, error.details]), /hv\d/);
  });
});
