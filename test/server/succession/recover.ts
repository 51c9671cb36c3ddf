import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { emptyReducers } from '../../../src/server/wiring/offline.ts';
import { disarm, loadBackup, restoreFolder } from '../../../src/server/migration/restore.ts';
import { makeSuccessor } from '../../../src/server/succession/recover.ts';

/** Does what `ippool restore` does, and adds a copy of the CA's folder. */
export async function restore(backup: string, tls: string, dir: string): Promise<void> {
  const loaded = await loadBackup(backup, emptyReducers());
  disarm(loaded, Date.now());
  await restoreFolder(loaded, dir, Date.now(), 'before');
  cpSync(tls, join(dir, 'tls'), { recursive: true });
}

/** Does to a data folder what `ippool setup server --restore` does. */
export async function recover(backup: string, tls: string, dir: string, now = Date.now()): Promise<void> {
  await restore(backup, tls, dir);
  const { reducers, head } = await loadBackup(backup, emptyReducers());
  await makeSuccessor(dir, { reducers, created: Date.parse(head.created), urls: [], now });
}
