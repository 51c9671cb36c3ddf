import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkService } from '../../../src/cli/doctor/service.ts';
import { Unreachable } from '../../../src/client/errors.ts';
import { explainTls } from '../../../src/client/tls-error.ts';

it('doctor gives the remedy for a TLS error only once', async () => {
  const server = 'https://127.0.0.1:8080';
  const refusal = Object.assign(new Error('self-signed certificate'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  const error = new Unreachable(server, explainTls(refusal, new URL(server), { trustRemedy: 'pass --cacert' }));
  const client = { server, health: () => Promise.reject(error) };
  const [{ what, remedy }] = await checkService({ client, dir: undefined, hasHandshake: true, now: 0 });
  assert.match(what, /cannot be verified .*\(self-signed certificate\)$/);
  assert.equal(remedy, 'pass --cacert');
});
