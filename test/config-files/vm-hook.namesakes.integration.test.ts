import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { missingTools } from '../support/programs/tools.ts';
import { makeSite, UUID } from './hook-site.ts';

const ON_HV2 = { IPPOOL_HYPERVISOR: 'hv2' };
const ON_HV3 = { IPPOOL_HYPERVISOR: 'hv3' };
const REFUSED = /100 runs on host hv1\. .*IPPOOL_TAKE_OVER=1/;

async function startOnHv1(t: TestContext, id = '100') {
  const site = await makeSite(t);
  return { site, ip: await site.hook(`start ${id}`) };
}

describe('config/vm-hook.sh with one ID on two hosts', { skip: missingTools({ curl: 'curl' }) }, () => {
  it("refuses the second start, and that host's stop and destroy change nothing", async (t) => {
    const { site, ip } = await startOnHv1(t);
    await site.hook('stop 100', ON_HV2);
    await site.attempt('destroy 100', ON_HV2);

    const { code, stdout, stderr } = await site.attempt('start 100', ON_HV2);
    assert.deepEqual([code, stdout, await site.pool()], [1, '', [`${ip} 100 hv1`]]);
    assert.match(stderr, REFUSED);
  });

  it('starts the VM elsewhere after a stop, a take-over, or a destroy that releases nothing', async (t) => {
    const { site, ip } = await startOnHv1(t);
    await site.hook('stop 100');
    assert.equal(await site.hook('start 100', ON_HV2), ip);
    assert.equal((await site.attempt('start 100')).code, 1);

    assert.equal(await site.hook('start 100', { IPPOOL_TAKE_OVER: '1' }), ip);
    assert.match((await site.attempt('start 100', ON_HV2)).stderr, REFUSED);

    await site.hook('destroy 100', { IPPOOL_RELEASE: 'never' });
    assert.equal(await site.hook('start 100', ON_HV2), ip);
  });

  it('never refuses a UUID', async (t) => {
    const { site, ip } = await startOnHv1(t, UUID);
    assert.equal(await site.hook(`start ${UUID}`, ON_HV2), ip);
  });

  it("lets the source's stop end a migration, after which the VM runs on the target", async (t) => {
    const { site, ip } = await startOnHv1(t);
    await site.hook('migrate-begin 100', ON_HV2);
    await site.hook('start 100', ON_HV2);
    await site.hook('stop 100');

    assert.deepEqual([await site.pool(), site.names()], [[`${ip} 100 hv2`], [`100,${ip}`]]);
    assert.match((await site.attempt('start 100', ON_HV3)).stderr, /100 runs on host hv2/);
  });

  it("lets a stop succeed without the server, and the host's next call repeats it", async (t) => {
    const { site, ip } = await startOnHv1(t);
    site.handlers.release = (response) => response.destroy();
    const { code, stderr } = await site.attempt('stop 100');
    assert.equal(code, 0);
    assert.match(stderr, /has not recorded that 100 has stopped/);

    delete site.handlers.release;
    await site.hook('offer');
    assert.deepEqual([await site.hook('start 100', ON_HV2), site.files('.pending')], [ip, []]);
  });

  it("repeats a failed stop with another VM's stop, which may be the last call of a host that is emptied", async (t) => {
    const { site, ip } = await startOnHv1(t);
    await site.hook('start 101');
    site.handlers.release = (response) => response.destroy();
    await site.attempt('stop 100');

    delete site.handlers.release;
    await site.hook('stop 101');
    assert.equal(await site.hook('start 100', ON_HV2), ip);
  });

  it('cancels the marker of a stop when the VM starts again', async (t) => {
    const { site } = await startOnHv1(t);
    site.handlers.release = (response) => response.destroy();
    await site.attempt('stop 100');
    assert.deepEqual(
      site.files('.pending').map((path) => basename(path)),
      ['100,.stop.pending'],
    );

    delete site.handlers.release;
    await site.hook('start 100');
    await site.hook('offer');
    assert.match((await site.attempt('start 100', ON_HV2)).stderr, REFUSED);
  });

  it('keeps the marker of a stop if the next start fails', async (t) => {
    const { site, ip } = await startOnHv1(t);
    site.handlers.release = site.handlers.start = (response) => response.writeHead(403).end();
    await site.attempt('stop 100');
    assert.equal((await site.attempt('start 100')).code, 1);

    delete site.handlers.release;
    delete site.handlers.start;
    await site.hook('offer');
    assert.equal(await site.hook('start 100', ON_HV2), ip);
  });

  it("never gives the unnamed NIC a declared NIC's address after a stop that releases, even a repeated one", async (t) => {
    const site = await makeSite(t);
    const stops = { IPPOOL_RELEASE: 'stop' };
    const ip = await site.hook('start 100', stops);
    await site.client().vms.set('100', { nic_changes: { set: [{ name: 'eth1', networks: ['default'] }] } });
    await site.hook('stop 100', stops);
    assert.equal(await site.hook('start 100', stops), ip);

    site.handlers.release = (response) => response.writeHead(403).end();
    await site.attempt('stop 100', stops);
    delete site.handlers.release;
    await site.hook('offer', stops);
    assert.equal(await site.hook('start 100', stops), ip);
  });

  it('keeps a declared address when a stop releases, also if that stop is repeated later', async (t) => {
    const site = await makeSite(t);
    const stops = { IPPOOL_RELEASE: 'stop' };
    await site.client().vms.set('100', { nics: [{ name: 'eth0', networks: ['default'] }] });
    const ip = await site.hook('start 100', stops);
    await site.hook('stop 100', stops);
    assert.equal(await site.hook('start 100', { ...stops, ...ON_HV2 }), ip);

    site.handlers.release = (response) => response.writeHead(403).end();
    await site.attempt('stop 100', { ...stops, ...ON_HV2 });
    delete site.handlers.release;
    await site.hook('offer', { ...stops, ...ON_HV2 });
    assert.deepEqual([await site.pool(), site.files('.pending')], [[`${ip} 100 eth0 hv2`], []]);

    await site.hook('destroy 100', { ...stops, ...ON_HV2 });
    assert.deepEqual(await site.pool(), []);
  });

  it('refuses a value of IPPOOL_TAKE_OVER that it does not know', async (t) => {
    const { code, stderr } = await (await makeSite(t)).attempt('start 100', { IPPOOL_TAKE_OVER: 'no' });
    assert.deepEqual([code, stderr], [2, 'ippool: IPPOOL_TAKE_OVER is no: it must be 1 or 0\n']);
  });
});
