import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { makeCertificates } from '../../../../support/programs/certificates.ts';
import { testContext } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { type Reply, serve } from '../fake-server.ts';
import { never, pagesOf, readSite } from '../reading.ts';
import { failure, Refusal } from './fake-wire.ts';
import { KEY, SESSION_TOKEN } from './fake.ts';
import { EVERYTHING, IRELAND, providerOfFake, SHOP } from './site.ts';

describe('failures of AWS', () => {
  for (const fault of ['throttled', 'transient', 'cut'] as const) {
    it(`AWS discovery gives the same result if every third request fails with a "${fault}" fault, and ippool, not the SDK, does the retries`, async (t) => {
      const { provider, fake, context } = await providerOfFake(t, EVERYTHING);
      const undisturbed = await readSite(provider);
      context.attempts.length = 0;
      let requests = 0;
      fake.intercept = () => (++requests % 3 === 0 ? fault : undefined);
      assert.deepEqual(await readSite(provider), undisturbed);
      assert.equal(context.attempts.length, requests);
      const failed = context.attempts.filter(({ outcome }) => outcome === (fault === 'cut' ? 'transient' : fault));
      assert.equal(failed.length, Math.floor(requests / 3));
    });
  }

  const page = (status: number, body: string): Reply => ({ status, headers: { 'content-type': 'text/html' }, body });
  const rows = [
    ["a proxy's sign-in page", page(200, '<html><body>Sign in</body></html>'), 'transient'],
    ['an empty response', page(200, ''), 'transient'],
    ['an HTML 404 page', page(404, '<html>Not found</html>'), 'denied'],
    ['a 502 without XML', page(502, 'Bad Gateway'), 'transient'],
  ] as const;
  for (const [name, reply, expected] of rows) {
    it(`AWS discovery treats ${name} as a "${expected}" failure, and never as an empty list of resources`, async (t) => {
      const { provider, fake } = await providerOfFake(t);
      fake.intercept = ({ action }) => (action.startsWith('ec2:') ? reply : undefined);
      for (const kind of ['network', 'subnet', 'address'] as const) {
        await assert.rejects(pagesOf(provider, kind, IRELAND), { failure: expected });
      }
    });
  }

  it('an AWS permission error names the action that the policy lacks', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.intercept = ({ action }) => (action === 'ec2:DescribeVpcs' ? 'denied' : undefined);
    await assert.rejects(provider.validate(never()), {
      failure: 'denied',
      message: /^ec2:DescribeVpcs for aws:\d+ in/,
    });
  });

  it("if an AWS service control policy denies a call, the error keeps AWS's reason and suggests settings.regions", async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const text =
      `You are not authorized to perform this operation. User: arn:aws:sts::1:assumed-role/${'r'.repeat(250)} is not authorized ` +
      'to perform: ec2:DescribeVpcs with an explicit deny in a service control policy. Encoded authorization failure message: AbC';
    const reply = failure('ec2', new Refusal(403, 'UnauthorizedOperation', text));
    fake.intercept = ({ action }) => (action === 'ec2:DescribeVpcs' ? reply : undefined);
    const message = /explicit deny in a service control policy; .*settings\.regions/;
    await assert.rejects(pagesOf(provider, 'network', IRELAND), { failure: 'denied', message });
  });

  it('resuming an AWS listing from an expired page token fails with "gone"', async (t) => {
    const { provider } = await providerOfFake(t);
    for (const checkpoint of ['subnets:expired', 'pools:']) {
      await assert.rejects(pagesOf(provider, 'subnet', IRELAND, checkpoint), { failure: 'gone' });
    }
  });

  it("an AWS call is retried with AWS's time if the clocks differ", async (t) => {
    const { provider, fake, context } = await providerOfFake(t);
    const expired = failure('ec2', new Refusal(400, 'RequestExpired'));
    const replies = [{ ...expired, headers: { date: new Date(Date.now() + 3_600_000).toUTCString() } }];
    fake.intercept = ({ action }) => (action === 'ec2:DescribeVpcs' ? replies.pop() : undefined);
    await pagesOf(provider, 'network', IRELAND);
    assert.deepEqual(
      context.attempts.map(({ outcome }) => outcome),
      ['ok', 'transient', 'ok'],
    );
  });
});

describe('credentials of AWS', () => {
  it('the AWS provider reads its credentials from a stored secret, and uses a new access key as soon as the secret changes', async (t) => {
    const secrets = { key: JSON.stringify(KEY) };
    const { provider } = await providerOfFake(t, { credentials: 'key' }, { secrets });
    delete process.env.AWS_ACCESS_KEY_ID;
    assert.notDeepEqual(await pagesOf(provider, 'subnet', IRELAND), []);
    secrets.key = JSON.stringify({ ...KEY, AccessKeyId: `ASIA${SHOP}`, SessionToken: SESSION_TOKEN });
    await assert.rejects(pagesOf(provider, 'subnet', IRELAND), {
      failure: 'denied',
      message: /credentials do not belong to/,
    });
  });

  const secrets = {
    'is not JSON': 'top-secret',
    "is echoed in AWS's response": JSON.stringify({ ...KEY, AccessKeyId: 'OTHER', SessionToken: 'top-secret' }),
  };
  for (const [name, key] of Object.entries(secrets)) {
    it(`an error from the AWS provider does not reveal the credentials if the secret that stores them ${name}`, async (t) => {
      const { provider } = await providerOfFake(t, { credentials: 'key' }, { secrets: { key } });
      await assert.rejects(provider.validate(never()), { failure: 'denied', message: /^(?!.*top-secret)/ });
    });
  }

  it('without credentials, the AWS provider fails with an error that names AWS_ACCESS_KEY_ID', async (t) => {
    const { provider } = await providerOfFake(t);
    delete process.env.AWS_ACCESS_KEY_ID;
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /AWS_ACCESS_KEY_ID/ });
  });
});

describe('endpoints of AWS', () => {
  it('all AWS accounts and regions share one connection to an endpoint', async (t) => {
    const { provider, fake } = await providerOfFake(t, EVERYTHING);
    const sockets = new Set();
    const counting = await serve((request, body) => {
      sockets.add(request.socket);
      return fake.respond(request, body);
    });
    t.after(() => counting.close());
    process.env.AWS_ENDPOINT_URL = counting.url;
    await readSite(provider);
    assert.equal(sockets.size, 1);
  });

  it('the AWS provider follows AWS_ENDPOINT_URL_EC2, and trusts AWS_CA_BUNDLE', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const folder = mkdtempSync(join(tmpdir(), 'ippool-aws-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const { ca, cert, key } = makeCertificates(folder);
    const secure = await serve(fake.respond, { cert: readFileSync(cert), key: readFileSync(key) });
    t.after(() => secure.close());
    t.after(setEnvironment({ AWS_ENDPOINT_URL_EC2: secure.url }));
    const trusting = (AWS_CA_BUNDLE: string) => AWS.create({}, testContext({ environment: { AWS_CA_BUNDLE } }));

    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /^ec2:.*AWS_CA_BUNDLE/ });
    await assert.rejects(trusting(join(folder, 'none')).validate(never()), { failure: 'denied' });
    assert.match(await trusting(ca).validate(never()), /^arn:/);
  });
});

describe('settings of AWS', () => {
  const rows: readonly (readonly [field: string, settings: Record<string, string>])[] = [
    ['regions', { regions: 'eu-west-1.example.com/' }],
    ['regions', { regions: 'eu-west-1,' }],
    ['accounts', { accounts: '123', role: 'r' }],
    ['accounts', { role: 'r' }],
    ['role', { accounts: 'organization' }],
    ['role', { accounts: SHOP, role: `arn:aws:iam::${SHOP}:role/r` }],
    ['credentials', { credentials: '../key' }],
    ['ipam', { ipam: 'yes' }],
    ['queue', { queue: `https://sqs.eu-west-1.amazonaws.com.example.com/${SHOP}/q` }],
  ];
  for (const [field, settings] of rows) {
    it(`the AWS provider refuses the settings ${JSON.stringify(settings)}`, () => {
      const expected = { code: 'invalid_request', details: { field: `settings.${field}` } };
      assert.throws(() => AWS.create(settings, testContext()), expected);
    });
  }
});
