/*
 * The code of version 0.4.0 wrote fixture-v1: an invitation for the node hv2, its secret, and that node's cluster.json. The CA exists
 * only for this test. Never rewrite these files.
 */
import assert from 'node:assert/strict';
import { createPrivateKey, hash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { formatNodeSecret, parseNodeSecret } from '../../../src/api/joining/join-secret.ts';
import { readClusterFile } from '../../../src/config/cluster-file.ts';
import { isSealedBy, type SealedKey, unsealKey } from '../../../src/base/process/sealed-key.ts';

const pathOf = (name: string) => join(import.meta.dirname, 'fixture-v1', name);
const read = (name: string) => readFileSync(pathOf(name), 'utf8').trim();

describe('a node of version 0.4.0', () => {
  const ca = new X509Certificate(read('ca.crt'));

  it('the secret with which a new node joins a cluster is parsed and formatted as it was in version 0.4.0', () => {
    const secret = parseNodeSecret(read('secret.txt'))!;
    assert.deepEqual(
      [secret.host, secret.token, secret.nodes, secret.fingerprint],
      ['hv2', 'example-token', [['https://10.1.0.11:8080']], hash('sha256', ca.raw)],
    );
    assert.equal(formatNodeSecret(secret), read('secret.txt'));
  });

  it('a cluster invitation created by version 0.4.0 still passes verification, and the CA key in it can still be decrypted', () => {
    const invitation = JSON.parse(read('invitation.json')) as SealedKey;
    assert.ok(isSealedBy(ca.publicKey, 'hv2', invitation));
    const key = unsealKey(invitation.sealed_key, parseNodeSecret(read('secret.txt'))!.password)!;
    assert.ok(ca.checkPrivateKey(createPrivateKey(key)));
  });

  it('the current release reads every field of a cluster.json file written by version 0.4.0', () => {
    assert.deepEqual(readClusterFile(pathOf('cluster.json')), JSON.parse(read('cluster.json')));
  });
});
