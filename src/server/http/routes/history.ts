import type { HISTORY_OPERATIONS } from '../../../api/operations/history.ts';
import type { Handlers } from '../endpoints.ts';
import type { AuditEntry } from '../../../api/schemas/history.ts';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { missing } from '../../../api/validation/fields.ts';
import { invalidAddressError } from '../../../core/allocations/allocations.ts';
import { isMove, type Recorded, resourceOf, type HistoryService } from '../../../features/ipam/history/history.ts';
import { auditText } from '../../../api/wording/audit-text.ts';
import { parseCursor, respondList, pageRequestOf, toSlices } from '../pagination.ts';
import { scopeOf } from '../access.ts';
import type { CallerIds } from '../caller-ids.ts';
import { viewHistory } from '../views/history-view.ts';

interface Services {
  readonly history: HistoryService;
}

const DEFAULT_LIMIT = 100;
/** The fields of a plan that audit entries omit, because a plan may have thousands of networks. */
const OF_PLANS = ['blocks', 'unplaced', 'shortages', 'request'] as const;
const TIMES: ReadonlySet<string> = new Set([
  'expires_at',
  'created_at',
  'updated_at',
  'allocated_at',
  'started_at',
  'running_since',
  'cooling_until',
  'sticky_until',
  'missing_since',
  'release_at',
]);

/** The handlers of the audit log and the history. */
export function historyHandlers({ history }: Services, callerIds: CallerIds): Handlers<typeof HISTORY_OPERATIONS> {
  return {
    'GET /api/v1/audit': async (ctx, { query: { limit, cursor, details, ...filter } }) => {
      const { account, platform, tier, region, label, role, purpose, environment, ...rest } = filter;
      const networks = { account, platform, tier, region, label, role, purpose, environment };
      const scope = scopeOf(ctx);
      const after = parseCursor(cursor, (text) => callerIds.read(scope, text));
      const entries = history.audit(scope, { ...rest, networks, after });
      const selection = pageRequestOf(ctx, limit, DEFAULT_LIMIT);
      // Details default to text only in an array, because go-ipam's clients expect text and never request NDJSON.
      const isText = (details ?? (selection.lines ? 'object' : 'text')) === 'text';
      const view = ({ id, event }: Recorded) => {
        const entry = viewEntry({ id: callerIds.show(scope, id), event });
        return isText ? { ...entry, details: auditText(entry) } : entry;
      };
      await respondList(ctx, selection, toSlices(entries), view, ({ id }) => callerIds.show(scope, id));
    },

    'GET /api/v1/history': async (ctx, { query: { ip, vm_id: vmId, limit, ...filter } }) => {
      if ((ip === undefined) === (vmId === undefined)) {
        throw missing('ip', 'set either ?ip=, optionally with &at=, or ?vm_id=');
      }
      const tenures = history.tenures(scopeOf(ctx), {
        ip: ip === undefined ? undefined : canonicalAddress(ip),
        vmId,
        ...filter,
      });
      await respondList(ctx, pageRequestOf(ctx, limit, DEFAULT_LIMIT), toSlices(tenures), viewHistory);
    },
  };
}

/** Returns the canonical spelling, which events use. */
function canonicalAddress(ip: string): string {
  const address = parseAddress(ip);
  if (address) return formatAddress(address.family, address.value);
  throw invalidAddressError(ip);
}

const time = (at: number) => new Date(at).toISOString();

function viewEntry({ id, event }: Recorded): AuditEntry {
  const {
    type,
    digest: _,
    previous: __,
    secret: ___,
    id_key: ____,
    url: _____, // the entry's `resource` already shows the URL's host
    kept: ______, // a copy of a deleted network
    ...facts
  } = event as typeof event & Partial<Record<'digest' | 'previous' | 'secret' | 'id_key' | 'url' | 'kept', unknown>>;
  const {
    at = 0,
    actor = '',
    request_id = '',
    ...details
  } = facts as typeof facts & Partial<Record<'actor' | 'request_id', string>> & { at?: number };

  if (isMove(event)) Object.assign(details, { vrf: event.vrf ?? DEFAULT_VRF });
  if (type === 'plan_set') for (const name of OF_PLANS) Reflect.deleteProperty(details, name);
  // The settings in `target` are already in the `provider_set` entry, and the idempotency token would look like a credential.
  if (type === 'proposal_made') for (const name of ['target', 'token']) Reflect.deleteProperty(details, name);

  return {
    id,
    timestamp: time(at),
    action: type,
    resource: resourceOf(event),
    details: viewDetails(details),
    user: actor,
    request_id,
  };
}

/** Formats the times, including those among the old values of an update, and omits the epoch, which concerns only agents. */
function viewDetails(details: object): AuditEntry['details'] {
  const shown = Object.entries(details).filter(([name]) => name !== 'epoch');
  const entries = shown.map(([name, value]: [string, unknown]) => {
    if (name === 'before' && typeof value === 'object' && value !== null) return [name, viewDetails(value)] as const;
    return [name, TIMES.has(name) && typeof value === 'number' ? time(value) : value] as const;
  });
  return Object.fromEntries(entries);
}
