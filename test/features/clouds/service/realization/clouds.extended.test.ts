import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ProviderEvent } from '../../../../../src/features/observed/events.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import { NOW } from '../../../../support/app.ts';
import { startSite } from '../../../../support/site.ts';

// With the real writers. They are only asked what they would do, so nothing is sent.
const CLOUDS = [
  { provider: 'aws', account: 'aws:123456789012', region: 'eu-west-1', vpc: 'vpc-1', settings: {}, reserved: 5 },
  {
    provider: 'gcp',
    account: 'gcp:shop-1',
    region: 'us-east1',
    vpc: 'main',
    settings: { projects: 'shop-1' },
    reserved: 4,
  },
];

for (const { provider, account, region, vpc, settings, reserved } of CLOUDS) {
  it(`a network whose subnet ippool creates in ${provider} loses the ${reserved} addresses that this cloud reserves`, async () => {
    const store = new MemoryStore();
    const site = await startSite({ store });
    const subject = { provider, at: NOW };
    const events: ProviderEvent[] = [
      { type: 'provider_set', ...subject, provider_type: provider, settings, actor: 'test', request_id: 'r' },
      {
        type: 'resources_observed',
        ...subject,
        account,
        region,
        kind: 'network',
        resources: [{ kind: 'network', id: vpc, cidrs: [] }],
      },
      {
        type: 'listings_completed',
        ...subject,
        accounts: [account],
        regions: [region],
        kinds: ['subnet'],
        sync: 1,
        listed_at: NOW,
      },
    ];
    await store.commit(events);
    const { realization } = await site.add('10.0.1.0/24', { name: 'web', realize: true, provider, dry_run: false });
    assert.deepEqual([realization?.account, realization?.provider_network], [account, vpc]);
    assert.equal((await site.stats('web')).available_ips, 256 - reserved);
  });
}
