import { AuditEntry, AuditList, Tenure, TenureList } from '../schemas/history.ts';
import {
  LIMIT_QUERY,
  METADATA_QUERY,
  NETWORK_METADATA_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
  VRF_QUERY,
} from './operation.ts';
import { ID_TEXT, NAME, oneOf, query, TEXT, TIME, TIME_OR_DAY } from './parameter.ts';

/** The audit log, and the history of addresses. */
export const HISTORY_OPERATIONS = {
  '/api/v1/audit': {
    get: {
      summary: 'List changes with their time and actor, newest first',
      permission: 'audit',
      rateClass: 'read',
      parameters: [
        ...PAGE,
        query('since', 'only changes at or after this time', TIME),
        query('until', 'only changes at or before this time', TIME),
        query('action', 'only this action, such as ip_allocated', NAME),
        query(
          'resource',
          'only changes of this address or network (its id, or its name or CIDR while it exists)',
          NAME,
        ),
        query('user', 'only changes that this user, token, or client made', NAME),
        query('request_id', 'only changes of the request with this id', NAME),
        VRF_QUERY,
        ...PLACEMENT_PARAMETERS,
        ...METADATA_QUERY,
        ...NETWORK_METADATA_QUERY,
        query(
          'details',
          'the format of details: text (the default for a JSON array) or object (the default for NDJSON)',
          oneOf('text', 'object'),
        ),
      ],
      responses: { 200: AuditList },
      lines: AuditEntry,
      errors: [400, 409, 503],
    },
  },
  '/api/v1/history': {
    get: {
      summary: 'List the owners of an address, or the addresses of a VM, newest first',
      permission: 'audit',
      rateClass: 'read',
      parameters: [
        query('ip', 'the address', TEXT),
        VRF_QUERY,
        query('vm_id', 'the VM, instead of an address', ID_TEXT),
        query(
          'at',
          'only allocations that existed at this RFC 3339 time, or at any time on this date in UTC',
          TIME_OR_DAY,
        ),
        ...PLACEMENT_PARAMETERS,
        LIMIT_QUERY,
      ],
      responses: { 200: TenureList },
      lines: Tenure,
      errors: [400, 409, 503],
    },
  },
} as const satisfies Operations;
