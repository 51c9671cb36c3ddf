import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openInTlsMode } from '../../../../src/features/cluster/postgres/tls-modes.ts';

const URL = 'postgresql://db.example.com/ippool';

/** Returns the URLs that are tried at a server without TLS. */
async function attempts(url: string, env: NodeJS.ProcessEnv): Promise<string[]> {
  const urls: string[] = [];
  const open = (each: string) => {
    urls.push(each);
    return Promise.reject(new Error('The server does not support SSL connections'));
  };
  await assert.rejects(openInTlsMode(url, env, open), /SSL/);
  return urls;
}

it("the default mode does not replace PGSSLMODE, which the library's URL lacks and the driver reads", async () => {
  assert.deepEqual(await attempts(URL, { PGSSLMODE: 'verify-full' }), [URL]);
});

it('without PGSSLMODE, or with prefer in the URL, TLS is tried first and then omitted', async () => {
  const modesOf = (urls: string[]) => urls.map((url) => url.split('sslmode=').at(-1));
  assert.deepEqual(modesOf(await attempts(URL, { PGSSLMODE: '' })), ['require', 'disable']);
  assert.deepEqual(modesOf(await attempts(`${URL}?sslmode=prefer`, { PGSSLMODE: 'verify-full' })), [
    'require',
    'disable',
  ]);
});
