// The order of one VM's calls, and what many calls or many files cost.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { scratch, serve } from '../faults/serving.ts';
import { STALL_MS } from '../../src/server/http/stalls.ts';
import { hookBody } from '../support/hook-body.ts';
import { missingTools } from '../support/programs/tools.ts';
import { sized } from '../support/size.ts';
import { HOOK } from './hook-run.ts';
import { makeSite, UUID } from './hook-site.ts';

const HV2 = { IPPOOL_HYPERVISOR: 'hv2' };
const vms = (count: number, prefix: string) => Array.from({ length: count }, (_, index) => `${prefix}${index}`);

/** Sends a request on a connection of its own. Resolves once it is written, with the socket. */
async function write(url: string, line: string, body = '', type = 'text/plain') {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').setEncoding('utf8');
  const headers = `Host: localhost\r\nContent-Type: ${type}\r\nContent-Length: ${body.length}`;
  await new Promise((resolve) => socket.write(`${line} HTTP/1.1\r\n${headers}\r\n\r\n${body}`, resolve));
  return socket;
}

const startBody = (host: string, vm_id: string, files = {}) =>
  hookBody({ host, vm_id, networks: 'default', files: 'names' }, files);
const manyFiles = (count: number) =>
  Object.fromEntries(vms(count, 'vm').map((vm) => [`${vm},10.9.9.9,1,boot=0.json`, '']));

describe("the order of one VM's calls", { skip: missingTools({ curl: 'curl' }) }, () => {
  const hostsOf = async (url: string) =>
    (await (await fetch(`${url}/api/v1/allocations`)).json()).map(({ host }) => host);

  it('a start whose sender has left during a pause takes no VM from its host', async (t) => {
    const { url, child } = await serve(t, { data: scratch(t), args: [] });
    await fetch(`${url}/api/v1/hook/start`, { method: 'POST', body: startBody('hv2', UUID) });

    child.kill('SIGSTOP');
    (await write(url, 'POST /api/v1/hook/start', startBody('hv1', UUID))).destroy();
    const plain = JSON.stringify({ vm_id: UUID, host: 'hv1' });
    (await write(url, 'POST /api/v1/ip/allocate', plain, 'application/json')).destroy();
    await sleep(2 * STALL_MS);
    child.kill('SIGCONT');

    await fetch(`${url}/api/v1/hook/release?host=hv1&vm_id=${UUID}`, { method: 'DELETE' });
    assert.deepEqual(await hostsOf(url), ['hv2']);
  });

  it('a release on a second connection does not overtake the allocation', async (t) => {
    const { url, child } = await serve(t, { data: scratch(t), args: [] });
    const network = JSON.stringify({ cidr: '10.7.0.0/24', name: 'lan' });
    await once(await write(url, 'POST /api/v1/networks', network, 'application/json'), 'data');
    const withFiles = startBody('hv1', 'web', manyFiles(300)).replace('\n', '&boot=1\n');

    child.kill('SIGSTOP');
    const sockets = [
      await write(url, 'POST /api/v1/ip/allocate?network=lan', '{"vm_id":"plain"}', 'application/json'),
      await write(url, 'DELETE /api/v1/ip/release/plain'),
      await write(url, 'POST /api/v1/hook/start', withFiles),
      await write(url, 'DELETE /api/v1/hook/release?host=hv1&vm_id=web'),
    ];
    child.kill('SIGCONT');

    const answers = await Promise.all(sockets.map(async (socket) => (await once(socket, 'data'))[0].slice(9, 11)));
    for (const socket of sockets) socket.destroy();
    assert.deepEqual([answers, await hostsOf(url)], [['20', '20', '20', '20'], []]);
  });

  it("a first start that gets no answer keeps the VM from no other host after its host's next call", async (t) => {
    const site = await makeSite(t);
    site.handlers.start = (response, request) => {
      const lost = {
        writeHead: () => response.writeHead(504).end(),
        on() {},
        once() {},
        emit() {},
        write() {},
        end() {},
      };
      site.forward(request, lost);
    };
    assert.equal((await site.attempt('start web', { IPPOOL_SECONDS: '1' })).code, 1);
    delete site.handlers.start;

    await site.hook('start db');
    assert.equal(await site.hook('start web', HV2), '172.16.0.2');
  });

  it('a host forgets a VM that it has stopped once that has started elsewhere, so a restore disputes nothing', async (t) => {
    const site = await makeSite(t);
    for (const words of ['start a', 'stop a', `start ${UUID}`]) await site.hook(words, HV2);
    for (const vm of ['a', UUID]) await site.hook(`start ${vm}`);
    await site.loseData();
    for (const env of [{}, HV2]) await site.attempt('offer', env);

    // hv2 has reported no stop of the other VM, which may therefore still run there.
    assert.deepEqual(site.files('.json').filter((path) => path.includes('/hv2/')).length, 1);
    await site.hook('destroy a');
    assert.deepEqual(await site.pool(), [`172.16.0.3 ${UUID} hv1`]);
  });

  it('a later call removes the lock of a release that was killed', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    const env = { PATH: process.env.PATH, IPPOOL_URL: site.url, IPPOOL_RUN_DIR: site.runDir, IPPOOL_HYPERVISOR: 'hv1' };
    const child = spawn(HOOK, ['destroy', 'web'], { env, stdio: 'ignore', detached: true });
    site.handlers.release = () => process.kill(-child.pid, 'SIGKILL');
    await once(child, 'exit');
    delete site.handlers.release;
    assert.equal(site.files('.release').length, 1);

    await site.hook('start db');
    assert.deepEqual([site.files('.release'), await site.pool()], [[], ['172.16.0.3 db hv1']]);
  });
});

describe("a host's cost", { skip: missingTools({ curl: 'curl' }) }, () => {
  const MANY = sized(20, 50);

  it('parallel releases, and starts after failed releases, take at most two requests each', async (t) => {
    const site = await makeSite(t);
    const inParallel = async (verb: string, ids: string[]) => {
      site.calls.length = 0;
      await Promise.all(ids.map((id) => site.attempt(`${verb} ${id}`)));
      assert.ok(site.calls.length <= 2 * ids.length, `${site.calls.length} requests for ${ids.length} calls`);
    };

    await inParallel('start', vms(MANY, 'a'));
    await inParallel('destroy', vms(MANY, 'a'));
    await inParallel('start', vms(MANY, 'b'));
    site.handlers.release = (response) => response.writeHead(403).end();
    await inParallel('destroy', vms(MANY, 'b'));
    delete site.handlers.release;

    await inParallel('start', vms(MANY * 0.4, 'c'));
    assert.deepEqual([(await site.pool()).length, site.files('.pending')], [MANY * 0.4, []]);
  });

  it('only doubtful responses are sent, in pieces, and all of them come back', async (t) => {
    const count = sized(2500, 16_000);
    const site = await makeSite(t);
    const lan = { IPPOOL_VM_NETWORK: 'lan' };
    const addNetwork = () => site.client().networks.add({ cidr: '10.8.0.0/16', name: 'lan', gateway: 'first' });
    await addNetwork();
    await site.hook('start web', lan);
    const [file] = site.files('.json');
    const response = fs.readFileSync(file, 'utf8');
    for (const [index, vm] of vms(count, 'vm').entries()) {
      const ip = `10.8.${1 + (index >> 7)}.${index & 127}`;
      const name = file.slice(dirname(file).length).replace('web,10.8.0.2', `${vm},${ip}`);
      fs.writeFileSync(join(dirname(file), name), response.replace('"web"', `"${vm}"`).replace('10.8.0.2', ip));
    }

    const sizes: number[] = [];
    site.handlers.start = site.handlers.offer = (answer, request) => {
      sizes.push(Number(request.headers['content-length']));
      site.forward(request, answer);
    };
    await site.loseData();
    await addNetwork();
    await site.hook('offer');
    assert.equal((await site.pool()).length, count + 1);
    assert.ok(Math.max(...sizes) < 3_000_000 && sizes.length > 2, sizes.join());

    await site.client().ip.release('vm7');
    sizes.length = 0;
    await site.hook('start web', lan);
    assert.ok(sizes.length === 2 && sizes[1] < sizes[0] + 3000, sizes.join());
    assert.equal(site.files('.json').length, count);
  });

  it('a call with too many files gets a refusal, and a server with a small heap stays up', async (t) => {
    const { url } = await serve(t, { data: scratch(t), args: [], env: { NODE_OPTIONS: '--max-old-space-size=256' } });
    const ofAll = vms(800_000, '').map((name) => `${name}.json`.slice(0, 9));
    const ofOne = vms(3100, '').map((time) => `web,10.0.0.1,${time}.json`);
    const cni = '\n--\n{"cniVersion":"1.1.0","name":"vms","ipam":{}}';

    for (const [names, limit] of [
      [ofAll, /more than 50000 files/],
      [ofOne, /more than 1000 responses for web/],
    ]) {
      const body = ['host=hv1&files=names&folder=/hook', ...names].join('\n');
      const offer = await fetch(`${url}/api/v1/hook/offer`, { method: 'POST', body });
      assert.equal(offer.status, 413);
      assert.match(await offer.text(), limit);

      const headers = { 'CNI-Host': 'hv1' };
      assert.match(
        await (await fetch(`${url}/cni/v2/STATUS`, { method: 'POST', headers, body: body + cni })).text(),
        limit,
      );
    }

    const most = await fetch(`${url}/api/v1/hook/start`, {
      method: 'POST',
      body: startBody('hv1', 'web', manyFiles(50_000)),
    });
    assert.match(await most.text(), /^ippool more/);
  });
});
