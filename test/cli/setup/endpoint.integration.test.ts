import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { answersAt, isThisService, serviceEndpointOf } from '../../../src/cli/setup/server/endpoint.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { makeChain } from '../../support/programs/certificates.ts';
import { startService } from '../in-process.ts';

describe('setup server with a certificate from an intermediate CA', () => {
  it('setup server accepts only a --cacert with which the agent can verify the service', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-endpoint-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const files = makeChain(folder);
    const [root, intermediate] = [files.ca, files.intermediate].map((path) => readFileSync(path, 'utf8'));
    const flags = { memory: true, 'tls-cert': files.cert, 'tls-key': files.key };
    const { url, stop } = await startService(flags);
    t.after(stop);
    const endpointWith = (ca: string) =>
      serviceEndpointOf(loadConfig({ ...flags, port: new URL(url).port }, undefined, {}), ca);

    for (const ca of [intermediate, root]) {
      assert.equal(await answersAt({ url, ca: () => ca }), false);
      await assert.rejects(endpointWith(ca), /root CA.*intermediate/);
    }
    assert.ok(await answersAt(await endpointWith(intermediate + root)));
    appendFileSync(files.cert, intermediate);
    assert.equal((await endpointWith(root)).ca(), root);
  });
});

describe("the URL of this machine's service", () => {
  it("a URL without a port leads to a service on its scheme's default port", async () => {
    assert.equal(await isThisService('https://127.0.0.1', 443), true);
    assert.equal(await isThisService('http://127.0.0.1', 80), true);
    assert.equal(await isThisService('http://127.0.0.1', 443), false);
  });
});
