import type { BACKUP_OPERATIONS } from '../../../api/operations/backup.ts';
import type { Backups } from '../../../features/ipam/transfer/backups.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { NDJSON_TYPE } from '../ndjson.ts';
import { respondText } from '../respond.ts';
import { addWarnings } from '../warning.ts';

const HISTORY_LOST =
  'This backup has the whole state but no history, because the journal was deleted, moved, or replaced';

/** @param version the version of ippool, which is recorded in the backup */
export function backupHandlers(backups: Backups, version: string): Handlers<typeof BACKUP_OPERATIONS> {
  return {
    'GET /api/v1/backup': async (ctx, { query: { history = true } }) => {
      const isLost = history && !backups.hasHistory();
      if (isLost) addWarnings(ctx, HISTORY_LOST);
      respondText(ctx, NDJSON_TYPE, await backups.backup(scopeOf(ctx), version, history && !isLost));
    },
  };
}
