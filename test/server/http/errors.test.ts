import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ErrorBody } from '../../../src/api/schema.ts';
import { startSite } from '../../support/site.ts';

describe('the message of an error has the problem and the remedy, for', () => {
  const wrong: readonly [what: string, path: string, ...says: RegExp[]][] = [
    ['a list filtered by an invalid address', '/allocations?ip=172.16.0.999', /"172\.16\.0\.999" is not an IP address/],
    ['an /ip list filtered by an invalid address', '/ip/allocations?ip=x', /"x" is not an IP address/, /10\.0\.0\.1/],
    ['a filter by an address outside the network', '/ip/allocations?ip=10.0.0.1', /10\.0\.0\.1 /, /172\.16\.0\.0\/24/],
    ['the history of an invalid address', '/history?ip=bad', /"bad" is not an IP address/],
    ['an unknown network', '/networks/nowhere', /nowhere: see GET \/api\/v1\/networks .*ippool network list/],
    ['past allocations of an invalid address', '/allocations?all=true&ip=bad', /"bad" is not an IP address/],
  ];
  for (const [what, path, ...says] of wrong) {
    it(`the error for ${what} states the problem and the remedy`, async () => {
      const { api } = await startSite();
      const { error } = (await api.get(`/api/v1${path}`)).body as ErrorBody;
      for (const said of says) assert.match(error, said);
    });
  }

  it("when DELETE /ip/release-by-ip fails, the error's details say whether the address is malformed or outside the network", async () => {
    const { remove } = await startSite();
    const reason = async (path: string) => ((await remove(path)).body as ErrorBody).details.reason as string;
    assert.match(await reason('/ip/release-by-ip/172.16.0.999'), /"172\.16\.0\.999" is not an IP address/);
    assert.match(await reason('/ip/release-by-ip/10.9.0.1'), /10\.9\.0\.1 is in no network/);
    assert.match(await reason('/ip/release-by-ip/10.9.0.1?network=default'), /10\.9\.0\.1 is not in network default/);
  });

  it('after the default network is deleted, the error from /ip/stats says how to add it again', async () => {
    const { remove, get } = await startSite();
    assert.equal((await remove('/networks/default')).status, 204);
    assert.match((await get<ErrorBody>('/ip/stats')).body.error, /default: .*network add .*--name default/);
  });

  it('the error for deleting a network that has allocations gives their number, and says how to force the deletion by API and CLI', async () => {
    const { add, give, patch, remove } = await startSite();
    const { id } = await add('10.9.0.0/24');
    await give({ network: id, vm_id: 'a' });
    const error = async (path: string) => ((await remove(path)).body as ErrorBody).error;
    assert.match(
      await error(`/networks/${id}`),
      /has 1 allocation: release it .*"drain":true.*--drain.*force=true.*--force/,
    );
    await give({ network: id, vm_id: 'b' });
    const forced = await error(`/networks/${id}?force=true`);
    assert.ok(forced.includes(`has 2 allocations and is not drained`), forced);
    assert.ok(forced.includes(`ippool network update ${id} --drain`), forced);
    await patch(`/networks/${id}`, { drain: true });
    assert.equal((await remove(`/networks/${id}?force=true`)).status, 204);
  });

  it('when POST /reconcile rejects a list of running VMs as implausible, the error says how to override the check by API and CLI', async () => {
    const { post, give } = await startSite();
    const error = async (live: string[]) => (await post<ErrorBody>('/reconcile', { live, dry_run: false })).body.error;
    await give({ network: 'default', vm_id: 'a' });
    for (const live of [[], ['b']]) assert.match(await error(live), /--force.*"force":true/);
  });

  it('the error for a refused import says how many of its rows are invalid, in the singular or the plural', async () => {
    const { post } = await startSite();
    const error = async (rows: object[]) => (await post<ErrorBody>('/import', { allocations: rows })).body.error;
    assert.match(await error([{ ip: '10.9.0.1' }]), /1 row is refused/);
    assert.match(await error([{ ip: '10.9.0.1' }, { ip: 'x' }]), /2 rows are refused/);
  });
});
