import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { RosterSite } from '../roster/site.ts';

async function makeSite() {
  const site = await RosterSite.open();
  const api = (method: string, path: string) => {
    site.pass(1000);
    return request(site.app.handler)[method](`/api/v1/${path}`);
  };
  const start = (host: string, more = {}) => api('post', 'ip/allocate').send({ vm_id: '100', host, ...more });
  return { site, api, start };
}

describe('a start of a VM that another host has started', () => {
  it('is refused, and names that host and the way on', async () => {
    const { start } = await makeSite();
    await start('hv1').expect(201);
    const { body } = await start('hv2').expect(409);
    assert.deepEqual([body.code, body.details.host, body.details.field], ['host_mismatch', 'hv1', 'take_over']);
    await start('hv1').expect(200);
  });

  for (const field of ['take_over', 'migrating']) {
    it(`passes with ${field}, and a third host is still refused`, async () => {
      const { start } = await makeSite();
      await start('hv1').expect(201);
      await start('hv2', { [field]: true }).expect(200);
      await start('hv2').expect(200);
      assert.equal((await start('hv3').expect(409)).body.details.host, 'hv2');
    });
  }

  it('passes if only a bulk request has named that host, or has moved the VM since', async () => {
    const { api, start } = await makeSite();
    const record = (host: string) =>
      api('post', 'allocations/bulk').send({ requests: [{ vm_id: '100', network: 'default', host }] });
    await record('hv1');
    await start('hv2').expect(200);
    await record('hv3');
    await start('hv1').expect(200);
  });

  it('passes after a migration to a host whose own program reports no stop', async () => {
    const { api, start } = await makeSite();
    await start('hv1').expect(201);
    const requests = [{ vm_id: '100', network: 'default', host: 'hv2', migrating: true }];
    await api('post', 'allocations/bulk').send({ requests });
    await api('delete', 'hook/release').query({ host: 'hv1', pending: '100,.stop.pending' }).expect(200);
    await start('hv3').expect(200);
  });

  it('passes in another network, where it gets an address of its own', async () => {
    const { api, start } = await makeSite();
    await api('post', 'networks').send({ name: 'other', cidr: '10.9.0.0/24' }).expect(201);
    await start('hv1').expect(201);
    await start('hv2', { network: 'other' }).expect(201);
    await start('hv1').expect(200);
    await start('hv2').expect(409);
  });

  it('is refused for an address that the VM has got since its start', async () => {
    const { api, start } = await makeSite();
    await api('post', 'networks').send({ name: 'other', cidr: '10.9.0.0/24' }).expect(201);
    await start('hv1').expect(201);
    await api('post', 'ip/allocate').send({ vm_id: '100', network: 'other' }).expect(201);
    await start('hv2', { network: 'other' }).expect(409);
  });

  it('is still refused after a restart, but not after a restore, which may have lost the stop', async () => {
    const { site, start } = await makeSite();
    await start('hv1').expect(201);
    await site.startOn();
    await start('hv2').expect(409);

    await site.restore(site.events);
    await start('hv2').expect(200);
    await start('hv1').expect(409);
  });
});

describe('a start of a stopped VM', () => {
  it('succeeds although the disk is full', async () => {
    const { site, api, start } = await makeSite();
    const { body } = await start('hv1').expect(201);
    await api('delete', 'hook/release').query({ host: 'hv1', pending: '100,.stop.pending' }).expect(200);

    site.isFull = true;
    assert.equal((await start('hv1').expect(200)).body.ip, body.ip);
  });
});
