import * as Type from 'typebox';
import type { Operations } from './operation.ts';
import { FLAG, query } from './parameter.ts';

const Line = Type.Object({ crc: Type.String() }, { description: 'a line of the backup' });

export const BACKUP_OPERATIONS = {
  '/api/v1/backup': {
    get: {
      summary: 'Everything, with tokens and the history, for ippool restore',
      permission: 'backup',
      rateClass: 'bulk',
      parameters: [query('history', 'false: leave out the history; default: true', FLAG)],
      responses: { 200: Line },
      lines: Line,
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
