import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { it, type TestContext } from 'node:test';
import { createGzip } from 'node:zlib';
import type { FailedEvent } from '../../../src/api/schemas/webhooks.ts';
import { backupFolder } from '../../../src/server/migration/backup.ts';
import { loadBackup, restoreFolder } from '../../../src/server/migration/restore.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { InstallationState } from '../../../src/core/installation/state.ts';
import { Place } from '../../core/store/journal/place.ts';
import { NOW } from '../../support/app.ts';
import { reducersOf } from '../../support/reducers.ts';
import { startSite } from '../../support/site.ts';
import { SECRET, startReceiver } from './receiver.ts';

async function serve(t: TestContext, place: Place) {
  const pool = new AddressSpace();
  const installation = new InstallationState();
  const store = place.journal({ reducers: reducersOf(pool, undefined, installation) });
  const site = await startSite({ store, pool, installation, webhookAllow: ['127.0.0.1'] });
  t.after(() => site.deliveries.close());
  return { ...site, store };
}

it('after a backup is restored, a webhook receives the events that were still undelivered, followed by new events', async (t) => {
  const { url, received, until } = await startReceiver(t);
  const original = await Place.make(t);
  const restored = await Place.make(t);
  const first = await serve(t, original);
  await first.add('10.1.0.0/24', { name: 'lab' });
  await first.post('/webhooks', { url, secret: SECRET, types: ['ip_allocated'] });
  const give = (site: typeof first, ip: string) => {
    site.pass(1000);
    return site.give({ network: 'lab', vm_id: ip, ip });
  };
  first.deliveries.start();
  for (const ip of ['10.1.0.1', '10.1.0.2', '10.1.0.3']) await give(first, ip);
  await until(() => received.length >= 3); // so the first two are confirmed
  await first.deliveries.close();
  await give(first, '10.1.0.4');
  await first.store.close();

  const file = `${original.dir}.gz`;
  const how = { created: new Date(NOW).toISOString(), application: 'test', withHistory: true };
  await backupFolder(original.dir, reducersOf(), how, (lines) =>
    writeFile(file, Readable.from(lines).pipe(createGzip())),
  );
  await restoreFolder(await loadBackup(file, reducersOf()), restored.dir, NOW, undefined);

  received.length = 0;
  const second = await serve(t, restored);
  second.pass(60_000);
  second.deliveries.start();
  await give(second, '10.1.0.5');
  await until(() => received.some(({ resource }) => resource === '10.1.0.5'));
  const addresses = received.map(({ resource }) => resource);
  assert.deepEqual(addresses.slice(-2), ['10.1.0.4', '10.1.0.5']);
  assert.ok(!addresses.includes('10.1.0.1'), 'the history is not sent again');
  const { body } = await second.get<FailedEvent[]>(`/webhooks/${encodeURIComponent(url)}/failed`);
  assert.match(body[0]?.id ?? '', /^gap-after-\d+$/);
});
