import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { jwtVerify, SignJWT } from 'jose';
import { TokenTable } from '../../../../../src/core/access/token-table.ts';
import type { Policy, Proposal, Proposed } from '../../../../../src/api/schemas/proposals.ts';
import type { NewToken } from '../../../../../src/api/schemas/tokens.ts';
import { observationKey } from '../../../../../src/features/observed/key.ts';
import { byToken } from '../../../../../src/server/http/access.ts';
import { sessionHeaders } from '../../../../support/session.ts';
import { Authenticator } from '../../../../../src/server/oidc/authenticator.ts';
import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../../../../src/features/clouds/provider/fake/site.ts';
import type { ProviderType } from '../../../../../src/features/clouds/provider/provider.ts';
import { type AppOptions, NOW } from '../../../../support/app.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startSite, type TypedResponse, V1 } from '../../../../support/site.ts';
import { AMS, subnet } from '../discovery/lab.ts';

/** The headers by which a request says who sends it. */
export type Caller = Readonly<Record<string, string>>;

const AUDIENCES = { audience: 'api', clientId: 'console' };
const bearer = (secret: string): Caller => ({ Authorization: `Bearer ${secret}` });

/** The key of one of the subnets `s1` to `s4`, each a /24. */
export const keyOf = (id: string) => observationKey('lab', AMS, 'subnet', id);

/**
 * The service in this process with the provider `lab`, which has reported four subnets of a fake site. People have signed JWTs,
 * of an issuer that is only a key. Nothing is carried out until `work` is called.
 */
export async function startReviewSite(options: AppOptions = {}) {
  const fake = new FakeSite(() => NOW);
  fake.put(AMS, { kind: 'network', id: 'n', cidrs: [] }, ...[1, 2, 3, 4].map((n) => subnet(n)));
  const type: ProviderType = {
    name: 'fake',
    settings: { url: 'of its API' },
    create: (_, context) => fakeProvider(fake, { ...context, now: () => NOW }),
  };
  const key = randomBytes(32);
  const tokens = new TokenTable();
  const now = () => NOW;
  const verify = async (jwt: string, audience: string) => (await jwtVerify(jwt, key, { audience })).payload;
  const names = { role: 'roles', roles: undefined };
  const authenticator = new Authenticator({ verify }, AUDIENCES, names, now, tokens.signOuts);
  const providerAccess = { types: { fake: () => Promise.resolve(type) } };
  const site = await startSite({
    tokens,
    providerAccess,
    identify: byToken({ tokens, now, authenticator }),
    ...options,
  });

  const sign = (aud: string, sub: string, roles: string, claims: object) =>
    new SignJWT({ iss: 'https://login.test', aud, sub, preferred_username: sub, roles: roles.split(' '), ...claims })
      .setProtectedHeader({ alg: 'HS256' })
      .sign(key);
  /** With an access token. @param roles separated by blanks */
  const person = async (sub: string, roles: string, claims = {}) =>
    bearer(await sign(AUDIENCES.audience, sub, roles, claims));
  /** In a browser. */
  const session = async (sub: string, roles: string): Promise<Caller> => {
    const idToken = await sign(AUDIENCES.clientId, sub, roles, {});
    return sessionHeaders(idToken);
  };
  const send = async <T = Proposal>(caller: Caller, call: string, body?: object): Promise<TypedResponse<T>> => {
    const [method, path] = call.split(' ') as ['get', string];
    return site.api[method](V1 + path)
      .set(caller)
      .send(body);
  };
  const ok = async <T = Proposal>(...request: Parameters<typeof send>): Promise<T> => {
    const response = await send<T>(...request);
    assert.ok(response.ok, `${request[1]}: ${response.text}`);
    return response.body;
  };
  const admin = await person('ada', 'admin');
  const operator = await person('otto', 'operator');
  await ok(admin, 'post /providers', { name: 'lab', type: 'fake', interval_seconds: 0 });
  await site.providers.sync(SCOPE, 'lab');
  await site.syncs.idle();
  return {
    ...site,
    fake,
    person,
    session,
    send,
    ok,
    admin,
    operator,
    /** Creates a token, or with `call` rotates one. */
    token: async (caller: Caller, body: object, call = 'post /tokens') =>
      bearer((await ok<NewToken>(caller, call, body)).secret),
    setPolicy: (policy: Policy) => ok(admin, 'post /policies', policy),
    /** Proposes to tag a subnet, and resolves with the id of the proposal. */
    propose: async (id = 's1', caller = operator) => {
      const request = { kind: 'tag_subnet', observation: keyOf(id), tags: { team: 'web' }, dry_run: false };
      return (await ok<Proposed>(caller, 'post /proposals', request)).proposal.id;
    },
    approve: (caller: Caller, id: string) => send(caller, `post /proposals/${id}/approve`),
    show: (id: string, caller = admin) => ok(caller, `get /proposals/${id}`),
    /** Carries out what is approved, and resolves with the ids of the subnets that have the tag. */
    work: async () => {
      site.executor.poll();
      await site.executor.idle();
      await site.syncs.idle();
      return fake.current(AMS, 'subnet').flatMap(({ id, tags }) => (tags?.team === 'web' ? id : []));
    },
  };
}
