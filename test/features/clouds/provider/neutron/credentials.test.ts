import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readCredentials } from '../../../../../src/features/clouds/provider/neutron/credentials.ts';
import { testContext } from '../context.ts';

/** In the form of the file that Horizon offers for download. */
const OPENRC = `#!/usr/bin/env bash
export OS_AUTH_URL=https://cloud.example:5000/
export OS_PROJECT_ID=p1
export OS_USER_DOMAIN_NAME="Default"
if [ -z "$OS_USER_DOMAIN_NAME" ]; then unset OS_USER_DOMAIN_NAME; fi
export OS_USERNAME="ippool" # a comment
# export OS_REGION_NAME=Old
read -sr OS_PASSWORD_INPUT
export OS_PASSWORD=$OS_PASSWORD_INPUT
`;
const read = (openrc: string) =>
  readCredentials('openrc', testContext({ secrets: { openrc }, environment: { OS_PASSWORD: 'of the server' } }));

describe('the credentials of OpenStack', () => {
  for (const [written, password] of [
    ['plain#1', 'plain#1'],
    [`'a "b" $c\\'`, 'a "b" $c\\'],
    [String.raw`"a \"b\" \$c"`, 'a "b" $c'],
  ]) {
    it(`OpenStack credentials are read from an openrc file with CRLF and the password ${written}`, async () => {
      assert.deepEqual(await read(`${OPENRC}OS_PASSWORD=${written}\n`.replaceAll('\n', '\r\n')), {
        url: 'https://cloud.example:5000/v3',
        identity: {
          methods: ['password'],
          password: { user: { name: 'ippool', domain: { name: 'Default' }, password } },
        },
        scope: { project: { id: 'p1' } },
        interface: 'public',
        region: undefined,
        ca: undefined,
      });
    });
  }

  it('if the configured openrc file has no password, the OpenStack provider fails instead of using OS_PASSWORD from the environment', async () => {
    await assert.rejects(read(OPENRC), { failure: 'denied', message: /secret openrc has no value for OS_PASSWORD/ });
  });

  it('an OpenStack application credential can be identified by its name and user', async () => {
    const { identity } = await read(
      `${OPENRC}OS_USER_ID=u\nOS_APPLICATION_CREDENTIAL_NAME=n\nOS_APPLICATION_CREDENTIAL_SECRET=s`,
    );
    const application_credential = { name: 'n', user: { id: 'u' }, secret: 's' };
    assert.deepEqual(identity, { methods: ['application_credential'], application_credential });
  });

  it('OpenStack credentials include the CA file that OS_CACERT names', async () => {
    const withCa = (file: string) => read(`${OPENRC}OS_PASSWORD=x\nOS_CACERT='${file}'`);
    assert.match((await withCa(fileURLToPath(import.meta.url))).ca ?? '', /^import assert/);
    await assert.rejects(withCa('/nonexistent'), { failure: 'denied', message: /OS_CACERT/ });
  });
});
