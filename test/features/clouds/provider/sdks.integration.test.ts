import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../../../src/client/client.ts';
import { MAIN, startServer } from '../../../support/server.ts';
import { awsEnvironment, HOME } from './aws/fake.ts';
import * as aws from './aws/site.ts';
import { defined } from './environment.ts';
import { serve } from './fake-server.ts';
import { EMAIL, gcpEnvironment } from './gcp/fake.ts';
import * as gcp from './gcp/site.ts';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

/** Starts a program as the server of both fakes, and tests a provider of each. Returns who it is there, or the problem. */
async function testProviders(t: TestContext, program: string): Promise<(string | undefined)[]> {
  const amazon = await serve(aws.seededFake().respond);
  const google = await serve(gcp.seededFake().respond);
  t.after(() => Promise.all([amazon.close(), google.close()]));
  const data = mkdtempSync(join(tmpdir(), 'ippool-sdks-'));
  const env = defined({ ...awsEnvironment(amazon.url), ...gcpEnvironment(google.url) });
  const server = await startServer({ command: [process.execPath, program], args: ['--data', data], env });
  t.after(() => server.stop().finally(() => rmSync(data, { recursive: true })));
  const { providers } = new Client({ server: server.url });
  await providers.set({ name: 'aws', type: 'aws', settings: {}, interval_seconds: 0 });
  await providers.set({ name: 'gcp', type: 'gcp', settings: { projects: 'shop' }, interval_seconds: 0 });
  return [await providers.test('aws'), await providers.test('gcp')].map(
    ({ identity, problem }) => identity ?? problem?.message,
  );
}

const IDENTITIES = [`arn:aws:iam::${HOME}:user/ippool`, EMAIL];

describe('the SDKs of clouds', () => {
  let image: string;
  before(async () => {
    image = mkdtempSync(join(tmpdir(), 'ippool-image-'));
    await promisify(execFile)(process.execPath, [join(ROOT, 'scripts/container/app.mjs'), image]);
  });
  after(() => rmSync(image, { recursive: true }));

  it('the compiled ippool finds cloud SDKs that are installed next to its dist/ folder', async (t) => {
    assert.deepEqual(await testProviders(t, MAIN), IDENTITIES);
  });

  it('ippool as built for the container image includes no cloud SDKs, and says how to install them', async (t) => {
    const [amazon = '', google = ''] = await testProviders(t, join(image, 'usr/bin/ippool'));
    assert.match(amazon, /is not installed: run npm install @aws-sdk\/client-ec2 /);
    assert.match(google, /is not installed: run npm install google-auth-library@11 /);
  });

  it('ippool as built for the container image finds cloud SDKs in /usr/node_modules', async (t) => {
    symlinkSync(join(ROOT, 'node_modules'), join(image, 'usr/node_modules'));
    t.after(() => rmSync(join(image, 'usr/node_modules')));
    assert.deepEqual(await testProviders(t, join(image, 'usr/bin/ippool')), IDENTITIES);
  });
});
