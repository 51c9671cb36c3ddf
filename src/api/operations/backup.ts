import { BackupLine } from '../schemas/exports.ts';
import type { Operations } from './operation.ts';
import { FLAG, query } from './parameter.ts';

export const BACKUP_OPERATIONS = {
  '/api/v1/backup': {
    get: {
      summary: 'Download a full backup, including tokens and history, for ippool restore',
      permission: 'backup',
      rateClass: 'bulk',
      parameters: [query('history', 'false: omit the history; default: true', FLAG)],
      responses: { 200: BackupLine },
      lines: BackupLine,
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
