import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Keystone } from '../../../../../src/features/clouds/provider/neutron/keystone.ts';
import { testContext } from '../context.ts';
import { serve } from '../fake-server.ts';
import { never } from '../reading.ts';

const MAX_DB_LIMIT = 1000;
const PROJECTS = Array.from({ length: 1200 }, (_, nth) => ({ id: `p${nth}`, name: `p${nth}`, enabled: nth !== 1 }));

/** A fake of the project lists of a Keystone that pages, which Debian's does not yet. */
async function projectsOf(t: TestContext, role: string): Promise<string[]> {
  const named = { id: 'p0', name: role };
  const token = {
    issued_at: '2026-01-01T00:00:00Z',
    expires_at: '2026-01-01T01:00:00Z',
    user: named,
    project: named,
    roles: [named],
    catalog: [{ type: 'network', endpoints: [{ interface: 'public', region_id: 'One', url: 'unused' }] }],
  };
  const bodyOf = ({ pathname, searchParams: query }: URL) => {
    if (pathname === '/v3/auth/tokens') return { token };
    if (pathname === '/v3/auth/projects') return { projects: PROJECTS.slice(0, 3), links: { next: null } };
    const start = PROJECTS.findIndex(({ id }) => id === query.get('marker')) + 1;
    const limit = Math.min(Number(query.get('limit') ?? Infinity), MAX_DB_LIMIT);
    const projects = PROJECTS.slice(start, start + limit);
    const hasNext = query.has('limit') && projects.length === limit;
    return { projects, links: { next: hasNext ? `/v3/projects?marker=${projects.at(-1)!.id}&limit=${limit}` : null } };
  };
  const server = await serve(({ url = '' }) => {
    const body = JSON.stringify(bodyOf(new URL(url, 'http://fake')));
    return { status: 200, headers: { 'x-subject-token': 'token' }, body };
  });
  t.after(() => server.close());
  const environment = { OS_AUTH_URL: server.url, OS_USERNAME: 'u', OS_PASSWORD: 'p', OS_PROJECT_NAME: 'p0' };
  return (await new Keystone(undefined, testContext({ environment })).projects(never())).map(({ id }) => id);
}

describe('the projects of Keystone', () => {
  it('with only the reader role, OpenStack discovery omits disabled Keystone projects', async (t) => {
    assert.deepEqual(await projectsOf(t, 'reader'), ['p0', 'p2']);
  });

  it("with an administrator's credentials, OpenStack discovery lists Keystone projects from all pages, including disabled ones", async (t) => {
    assert.deepEqual(
      await projectsOf(t, 'admin'),
      PROJECTS.map(({ id }) => id),
    );
  });
});
