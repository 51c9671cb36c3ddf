import type { TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { untilLoginWorks } from '../server/http/access/until-login.ts';
import { freePorts } from '../support/programs/etcd.ts';
import { startProvider } from '../support/oidc.ts';
import { startServer } from '../support/server.ts';

/**
 * Starts a server at which people sign in. It stops after the test.
 *
 * @param roles of each person
 * @param proxy the URL of a proxy through which they come
 */
export async function startWithPeople(
  t: TestContext,
  roles: Readonly<Record<string, readonly string[]>>,
  proxy?: string,
) {
  const [port = 0] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const claimsOf = (name: string) => ({ preferred_username: name, groups: roles[name]?.map((role) => `${role}s`) });
  const provider = await startProvider(`${proxy ?? url}/login/callback`, claimsOf);
  t.after(provider.stop);
  const settings = {
    'public-url': proxy ?? url,
    'oidc-issuer': provider.issuer,
    'oidc-audience': provider.audience,
    'oidc-client-id': provider.clientId,
    'oidc-role-claim': 'groups',
    'oidc-roles': 'operators=operator,approvers=approver,admins=admin',
  };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
  const env = { IPPOOL_OIDC_CLIENT_SECRET: provider.clientSecret };
  const server = await startServer({ port, args: ['--memory', ...args], env });
  t.after(() => server.stop());
  // On a busy machine, the server's first look-up of the provider may time out. Nobody can sign in until the next one.
  await untilLoginWorks(url);
  const token = await provider.sign({ sub: 'root', aud: provider.audience, groups: ['admins'] });
  return { url, issuer: provider.issuer, admin: new Client({ server: url, token }) };
}
