import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import Type from 'typebox';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import { memberRule, parameterRule } from '../../../../src/api/unknown-names/names.ts';
import type { Operation } from '../../../../src/api/operations/operation.ts';
import { query, TEXT } from '../../../../src/api/operations/parameter.ts';
import { createTestApp } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';

const start = async () => request((await createTestApp()).handler);
const LENIENT = Object.entries<Operation>(OPERATIONS_BY_ID).filter(([, each]) => each.isFrozen ?? each.isTolerant);
const cidr = '10.1.0.0/24';
const network = 'default';

describe('a newer field of a lenient call', () => {
  const cases: [method: 'post' | 'patch', path: string, body: object, warning: RegExp][] = [
    ['post', 'networks', { cidr, ntp_server: '10.0.0.1' }, /ntp_server \(did you mean ntp_servers\?\)/],
    ['post', 'networks', { cidr, ntp_servers: ['pool.ntp.org'] }, /ntp_servers is invalid: .* an address.* ignored/],
    ['post', 'networks', { cidr, bootfile: 'a', search_domains: 'a.test' }, /bootfile.*search_domains is invalid/],
    ['post', 'networks?boot_file=a', { cidr }, /boot_file/],
    ['patch', 'networks/default', { boot_server: 'tftp.test' }, /boot_server is invalid/],
    ['post', 'networks/default/reservations', { range: '172.16.0.9', reason: 'a', ptr: true }, /ptr/],
    ['post', 'allocations', { network, ptr: true }, /ptr is invalid/],
    ['post', 'allocations', { network, ptr_name: 'a.test', aliases: 'www' }, /ptr_name.*aliases is invalid/],
    ['post', 'allocations/bulk', { requests: [{ network, ptr: true }] }, /requests\[0\]\.ptr was ignored/],
    ['post', 'reconcile', { live: ['a'], allow_empty: 'maybe' }, /allow_empty was ignored/],
    ['post', 'ip/allocate', { vm_id: 'a', ip_address: '172.16.0.9' }, /ip_address was ignored: send it as ip/],
    ['post', 'ip/allocate', { vm_id: 'a', mac_address: 'auto' }, /mac_address was ignored: send it as mac/],
    ['post', 'ip/allocate?ip=172.16.0.9', { vm_id: 'a' }, /ip was ignored: write ip in the body, not in the URL/],
    ['post', 'ip/allocate?ip_address=172.16.0.9', { vm_id: 'a' }, /ip_address was ignored: write ip in the body/],
    ['post', 'import', { networks: [{ cidr, ntp_server: 'a', boot_server: 'b' }] }, /ntp_server.*boot_server/],
    ['post', 'import', { allocations: [{ ip: '172.16.0.9', ptr: true }] }, /ptr is invalid/],
  ];
  for (const [method, path, body, warning] of cases) {
    it(`for backward compatibility, ${method} ${path} with the body ${JSON.stringify(body)} succeeds with a warning instead of being refused`, async () => {
      const response = await (await start())[method](`/api/v1/${path}`).send(body);
      assert.ok(response.ok, response.text);
      assert.match(response.get('Warning') ?? '', warning);
      const { warnings, ...result } = response.body;
      assert.match(warnings.join(), warning);
      assert.doesNotMatch(JSON.stringify(result), /"(?:ntp_|boot_|search_|ptr|aliases)/);
    });
  }

  it('the API converts strings such as "30" and "true" in optional numeric and boolean fields, such as subnet_length', async () => {
    const api = await start();
    const post = (path: string, body: object) => api.post(`/api/v1/${path}`).send(body);
    const { body } = await post('networks', { cidr, subnet_length: '30' });
    assert.deepEqual([body.subnet_length, body.warnings], [30, undefined]);
    await post('import', { networks: [{ cidr: '10.2.0.0/24', name: 'row', subnet_length: '30' }] }).expect(200);
    assert.equal((await api.get('/api/v1/networks/row')).body.subnet_length, 30);

    await post('ip/allocate', { vm_id: 'a', host: 'hv1' });
    for (const [path, take_over] of Object.entries({
      'ip/allocate': 'false',
      'ip/allocate?network=default': 'False',
    })) {
      assert.equal((await post(path, { vm_id: 'a', host: 'hv2', take_over })).body.code, 'host_mismatch');
    }
    await post('reconcile', { live: [], host: 'hv1', allow_empty: 'true', dry_run: false }).expect(200);
  });

  it('a network keeps a boot_file of "30" as a string, instead of converting it to a number', async () => {
    const { body } = await (await start()).post('/api/v1/networks').send({ cidr, boot_file: '30' });
    assert.equal(body.boot_file, '30');
  });

  it('a network\'s response that includes "warnings" can be sent back in a PATCH without causing a new warning', async () => {
    const api = await start();
    const { body } = await api.post('/api/v1/networks').send({ cidr, color: 'red' });
    assert.deepEqual(body.warnings, ['Unknown names are ignored: color']);
    const again = await api.patch(`/api/v1/networks/${body.id}`).send(body).expect(200);
    assert.equal(again.body.warnings, undefined);
  });

  it('GET /openapi.json reports an ignored parameter only in the Warning header, and adds no "warnings" field to the document', async () => {
    const response = await (await start()).get('/api/v1/openapi.json?v=2').expect(200);
    assert.match(response.get('Warning') ?? '', /ignored: v/);
    assert.equal(response.body.warnings, undefined);
  });

  it('with the header Prefer: handling=strict, an allocation request with an invalid "ptr" field gets 400 instead of a warning', async () => {
    const strict = (await start()).post('/api/v1/allocations').set('Prefer', 'wait=5, handling=strict');
    assertError(await strict.send({ network, ptr: true }), 400, 'invalid_request', 'ptr');
  });

  it('a release by VM ID or address refuses the unsupported parameter ?instance=, and releases nothing', async () => {
    const api = await start();
    await api
      .put('/api/v1/vms/web?instance=new')
      .send({ nics: [{ name: 'eth0', networks: [network] }] })
      .expect(201);
    for (const path of ['release/web', 'release-by-ip/172.16.0.2']) {
      assertError(await api.delete(`/api/v1/ip/${path}?instance=old`), 400, 'invalid_request', 'instance');
    }
    await api.get('/api/v1/ip/allocations?instance=old').expect(200, /172\.16\.0\.2/);
  });

  it('if a future version adds a field to a route that ignores unknown fields, an invalid value for that field is ignored instead of rejected', () => {
    for (const [id, operation] of LENIENT) {
      const grown = {
        ...operation,
        body: Type.Object({ flavors: Type.Integer() }),
        parameters: [query('colors', '', TEXT)],
      };
      const ignoredIn = (body: object) => memberRule(id, grown)(body).map(({ path }) => path);
      assert.deepEqual(
        [{ flavor: 1 }, { flavors: 'a' }, { flavors: 1 }].map(ignoredIn),
        [['flavor'], ['flavors'], []],
        id,
      );
      for (const name of ['color', 'flavors']) {
        assert.doesNotThrow(() => parameterRule(id, 'post', grown)(name, {}, 'a'), id);
      }
    }
  });
});

// A query takes a request off the fast path.
for (const path of ['/api/v1/ip/allocate', '/api/v1/ip/allocate?network=default']) {
  describe(`the response of POST ${path}`, () => {
    it('when /ip/allocate ignores a field such as ttl, the warning says to use POST /allocations instead', async () => {
      const fields = { nic: 'eth1', ttl: 60, tags: ['a'] };
      const response = await (
        await start()
      )
        .post(path)
        .send({ vm_id: 'a', ...fields, color: 'red' })
        .expect(201);
      const { ip, warnings } = response.body as { ip: string; warnings: string[] };
      assert.equal(ip, '172.16.0.2');
      assert.deepEqual(warnings, [
        ...Object.keys(fields).map((name) => `${name} was ignored: to set it, use POST /api/v1/allocations`),
        'Unknown names are ignored: color',
      ]);
    });

    it('a repeated allocation request causes no warning, unless the server must ignore a field such as a changed "ip"', async () => {
      const api = await start();
      const allocation = (await api.post(path).send({ vm_id: 'a' })).body as object;
      assert.equal('warnings' in allocation, false);
      await api.post(path).send(allocation).expect(200, allocation);
      await api
        .post(path)
        .send({ ...allocation, ip: '172.16.0.99' })
        .expect(200, /"warnings":\["ip was ignored[^"]*"\]/);
    });
  });
}
