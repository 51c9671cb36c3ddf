// The field names that docs/migrate/cloudpam.md promises, as CloudPAM's API and data model have them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import type { Account, Network, Reservation } from '../../../../src/client/client.ts';
import { COMMANDS } from '../../../../src/cli/commands.ts';
import { pageText } from '../../../support/page.ts';
import { startSite } from '../../../support/site.ts';

const labels = { team: 'web' };

describe('the migration from CloudPAM', () => {
  it('the CloudPAM migration guide names only routes, commands, and flags that exist', () => {
    const page = pageText('docs/migrate/cloudpam.md');
    const routes = Object.keys(OPERATIONS_BY_ID);
    const named = [...page.matchAll(/`((?:GET|POST) )?(\/api\/v1[^`?]+)/g)];
    const lines = Array.from(page.matchAll(/`ippool ([^`]+)`/g), ([, line = '']) => `${line} `);
    assert.ok(named.length > 10 && lines.length > 10);
    for (const [, method = ' ', path = ''] of named) {
      assert.ok(
        routes.some((route) => route.endsWith(method + path)),
        path,
      );
    }
    for (const line of lines) {
      const flags = Array.from(line.matchAll(/--([\w-]+)/g), ([, name]) => name);
      const fitting = COMMANDS.filter(({ words }) => line.startsWith(`${words} `));
      assert.ok(
        fitting.some((command) => flags.every((flag) => command.flags.some(({ name }) => name === flag))),
        line,
      );
    }
  });

  it('accounts and reservations accept the fields of CloudPAM (another IPAM), and keep the values through an export and an import', async () => {
    const site = await startSite();
    const other = await startSite();
    const account = {
      key: 'aws:123456789012',
      name: 'shop',
      provider: 'aws',
      description: 'Shop',
      platform: 'eks',
      tier: 'prd',
      environment: 'production',
      regions: ['eu-west-1'],
      labels,
    };
    const set = await site.post<Account>('/accounts', { ...account, ext_id: '123456789012' });
    assert.deepEqual(set.body, { ...set.body, ...account, external_id: '123456789012' });
    const path = `/networks/${(await site.add('10.1.0.0/24')).id}/reservations`;
    const reservation = { owner: 'Platform team', reason: 'load balancers', expires_at: '2030-01-01T00:00:00.000Z' };
    const { body } = await site.post<Reservation>(path, { cidr_or_ip: '10.1.0.8/30', ...reservation });
    assert.deepEqual(body, { ...body, ...reservation, range: '10.1.0.8-10.1.0.11', vm_id: null });
    await other.post('/import', (await site.get<object>('/export')).body);
    assert.deepEqual([(await other.get('/accounts')).body, (await other.get(path)).body], [[set.body], [body]]);
  });

  it('adding a network accepts a record exported from CloudPAM (another IPAM), and creates a container unless the record\'s type is "subnet"', async () => {
    const { add } = await startSite();
    const kinds = { supernet: 'container', region: 'container', environment: 'container', vpc: 'container' };
    for (const [index, [type, kind]] of Object.entries({ ...kinds, subnet: 'network' }).entries()) {
      const same = { name: type, status: 'planned', description: 'Shop', owner: 'Platform team' };
      const ignored = { id: 7, parent_id: 1, parent_pool_id: 1, ip_version: 4, created_at: '2025-01-01T00:00:00Z' };
      const more = { type, source: 'imported', tags: labels, account_id: 'aws:1' };
      const network: Network = await add(`10.${index}.0.0/16`, { ...same, ...ignored, ...more });
      const tags = [`type:${type}`, 'source:imported'];
      assert.deepEqual(network, { ...network, ...same, kind, tags, labels, account: 'aws:1' });
    }
  });
});
