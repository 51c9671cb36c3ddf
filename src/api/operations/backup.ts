import * as Type from 'typebox';
import type { Operations } from './operation.ts';
import { FLAG, query } from './parameter.ts';

const Line = Type.Object({ crc: Type.String() }, { description: 'a line of the backup' });

export const BACKUP_OPERATIONS = {
  '/api/v1/backup': {
    get: {
      summary: 'Download a full backup, including tokens and history, for ippool restore',
      permission: 'backup',
      rateClass: 'bulk',
      parameters: [query('history', 'false: omit the history; default: true', FLAG)],
      responses: { 200: Line },
      lines: Line,
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
