import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiError } from '../../src/client/errors.ts';
import { errorTextOf, unnamedNetworksIn } from '../../src/web/error-words.ts';
import { planRequestOf } from '../../src/web/plans/request.ts';
import { startSite } from '../support/site.ts';

const planOf = (container: string, ...rows: Record<string, string>[]) => planRequestOf({ container }, rows);

async function start() {
  const site = await startSite();
  const web = await site.add('10.1.0.0/24', { name: 'web', gateway: 'last' });
  await site.add('10.1.1.0/24', { name: 'db' });
  const shown = async (sent: PromiseLike<{ body: unknown }>) => {
    const error = new ApiError((await sent).body as never);
    return errorTextOf(error, (id) => (id === web.id && unnamedNetworksIn(error).includes(id) ? 'web' : undefined));
  };
  return { ...site, shown };
}

describe("the console's words for an error", () => {
  it('the errors of plans and resizes name neither API fields, nor IDs, nor flags', async () => {
    const { post, patch, add, give, shown } = await start();
    await give({ network: 'web', vm_id: 'vm', ip: '10.1.0.200' });
    await add('10.2.0.0/24', { kind: 'container' });
    const { body: plan } = await post<{ id: string }>(
      '/plans?save=true',
      planOf('10.2.0.0/24', { purpose: 'a', min_hosts: '9' }),
    );
    await add('10.2.0.0/24');

    const texts = [
      await shown(post(`/plans/${plan.id}/apply`, {})),
      await shown(post('/plans', planOf('10.1.0.0/25', { purpose: 'a', min_hosts: '9' }))),
      await shown(post('/plans', planOf('10.3.0.0/16', { purpose: 'web', min_hosts: '9' }))),
      await shown(post('/plans', planOf('10.3.0.0/16', { purpose: 'a', min_hosts: '0' }))),
      await shown(post('/plans', planOf('10.3.0.0/16', { purpose: 'a', min_hosts: '9', growth_factor: '0.5' }))),
      await shown(post('/plans', planOf('nowhere', { purpose: 'a', min_hosts: '9' }))),
      await shown(patch('/networks/web', { cidr: '10.1.0.0/23' })),
      await shown(patch('/networks/web', { cidr: '10.1.0.0/25' })),
      await shown(patch('/networks/web', { cidr: '10.1.0.0/25', gateway: 'first' })),
      await shown(patch('/networks/web', { cidr: '10.1.0.1/23' })),
      await shown(patch('/networks/db', { cidr: '127.0.0.0/24' })),
    ];
    for (const text of texts) assert.doesNotMatch(text, /\w_\w|\b(?:net|plan)-|--\w|\/api\/|\bcidr\b|":/);
    assert.match(texts[0], /no longer free\. Choose "Rebase"/);
    assert.equal(texts[6], 'CIDR 10.1.0.0/23 overlaps 10.1.1.0/24 of network db');
    assert.match(texts[8], /^Network web /);
  });

  it("a command keeps its IDs and flags, and a user's text stays as it is", () => {
    const error = 'VM min_hosts (cidr) has it: run ippool network update net-0a1b2c3d --drain';
    const refusal = new ApiError({ error, code: 'conflict', status: 409, details: {}, request_id: '' });
    assert.equal(
      errorTextOf(refusal, () => 'web'),
      error,
    );
  });
});
