import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { startServer } from '../../../support/server.ts';
import { until } from '../../../support/until.ts';
import { writableAws } from './aws/writable.ts';
import { openSite } from './azure/site.ts';
import { testContext } from './context.ts';
import { defined } from './environment.ts';
import { writableGoogle } from './gcp/writable.ts';
import { pagesOf, resourcesOf } from './reading.ts';
import type { WritableSite } from './writing.ts';

const cidr = '10.0.7.0/24';
const CLOUDS: readonly [name: string, open: () => Promise<WritableSite>, firstFree: string][] = [
  ['AWS', writableAws, '10.0.7.4'],
  ['Google Cloud', writableGoogle, '10.0.7.2'],
  ['Azure', openSite, '10.0.7.4'],
];

describe('a realized network in the built server', { timeout: 600_000 }, () => {
  for (const [name, open, firstFree] of CLOUDS) {
    it(`a server creates a network's cloud subnet, skips the addresses that the cloud reserves, and later deletes the subnet: ${name}`, async (t) => {
      const site = await open();
      const folder = mkdtempSync(join(tmpdir(), 'ippool-realize-'));
      const secrets = join(folder, 'secrets');
      mkdirSync(secrets);
      for (const [file, text] of Object.entries(site.secrets ?? {})) writeFileSync(join(secrets, file), text);
      const env = Object.entries(defined(process.env)).filter(([key]) => /^(AWS|CLOUDSDK|GCE|METADATA)_/.test(key));
      const args = ['--data', join(folder, 'data'), '--secrets', secrets];
      const server = await startServer({ args, env: Object.fromEntries(env) });
      t.after(async () => {
        await server.kill('SIGKILL');
        await site.close?.();
        rmSync(folder, { recursive: true });
      });
      const { providers, proposals, networks, allocations } = new Client({ server: server.url });
      const subnets = async () =>
        resourcesOf(await pagesOf(site.type.create(site.settings, testContext(site)), 'subnet', site.place))
          .filter((each) => each.kind === 'subnet' && each.cidrs.includes(cidr))
          .map((each) => each.name);
      const assertDone = async () => {
        const { status } = await until(async () => {
          const [newest] = await Array.fromAsync(proposals.list());
          return newest && !['approved', 'running'].includes(newest.status) ? newest : undefined;
        });
        assert.equal(status, 'done');
      };

      await providers.set({ name: 'cloud', type: site.type.name, settings: site.settings, interval_seconds: 86_400 });
      await until(async () => (await providers.syncs('cloud')).find(({ status }) => status !== 'running'));
      await proposals.setPolicy({ name: 'unseen', provider: 'cloud', approvals: 'none' });
      const { account, region } = site.place;
      const realization = { realize: true, provider: 'cloud', dry_run: false };
      await networks.add({ cidr, name: 'web', strategy: 'lowest', account, region, ...realization });
      await assertDone();
      assert.deepEqual(await subnets(), ['web']);

      await until(async () => (await networks.get('web')).status === 'active' || undefined);
      const { id, ip } = await allocations.create({ vm_id: 'vm-1', network: 'web' });
      assert.equal(ip, firstFree);
      await allocations.release(id);
      await networks.decommission('web', { dry_run: false });
      await assertDone();
      assert.deepEqual(await subnets(), []);
    });
  }
});
