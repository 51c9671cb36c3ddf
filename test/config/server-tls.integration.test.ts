import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { loadConfig, type Raw } from '../../src/config/load.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { dir, fileWith, refusal } from './scratch.ts';

const [a, b] = ['a', 'b'].map((name) => makeCertificates(join(dir, name)));
if (!a || !b) throw new Error('unreachable');
const weak = makeCertificates(join(dir, 'weak'), { rsaBits: 1024 });
const pair = { 'tls-cert': a.cert, 'tls-key': a.key };

describe('the certificate of the server', () => {
  it("the server's certificate comes from flags, the environment, or a file", () => {
    const sources = [
      loadConfig({ ...pair, 'tls-client-ca': a.ca }, undefined, {}),
      loadConfig({}, undefined, { IPPOOL_TLS_CERT: a.cert, IPPOOL_TLS_KEY: a.key, IPPOOL_TLS_CLIENT_CA: a.ca }),
      loadConfig({}, fileWith({ ...pair, 'tls-client-ca': a.ca }), {}),
    ];
    for (const { tls } of sources) {
      const { cert, key, ca } = tls?.current ?? {};
      assert.deepEqual(
        [cert, key, ca],
        [a.cert, a.key, a.ca].map((path) => readFileSync(path)),
      );
    }
    assert.equal(loadConfig({}, undefined, {}).tls, undefined);
  });

  const refused: readonly [Raw, RegExp][] = [
    [{ 'tls-cert': a.cert }, /--tls-key is missing/],
    [{ 'tls-key': a.key }, /--tls-cert is missing/],
    [{ 'tls-client-ca': a.ca }, /--tls-cert is missing/],
    [{ ...pair, 'tls-key': b.key }, /--tls-key does not match --tls-cert/],
    [{ 'tls-cert': weak.cert, 'tls-key': weak.key }, /--tls-cert has a key or a signature that is too weak/],
    [{ ...pair, 'tls-cert': 'nowhere' }, /--tls-cert "nowhere" must be a readable file/],
    [{ ...pair, 'tls-client-ca': a.key }, /--tls-client-ca must contain CA certificates/],
    [{ ...pair, socket: '/run/ippool.sock' }, /--tls-cert has no effect on a Unix socket/],
  ];
  for (const [flags, reason] of refused) {
    it(`an invalid server certificate setting is refused: ${String(reason)}`, () =>
      assert.match(refusal(flags).message, reason));
  }
});

describe('the URL of a node with a cluster file', () => {
  it("a cluster node's URL is https if the server has a certificate", () => {
    const cluster = fileWith({
      node_id: 1,
      cluster_id: 1,
      raft_addr: 'localhost:5001',
      api_addr: 'localhost:8080',
      data_dir: 'data',
      join: false,
      initial_members: { 1: 'localhost:5001' },
      enable_single_node: true,
    });
    assert.equal(loadConfig({ cluster }, undefined, {}).advertiseUrl, 'http://localhost:8080');
    assert.equal(loadConfig({ cluster, ...pair }, undefined, {}).advertiseUrl, 'https://localhost:8080');
  });
});
