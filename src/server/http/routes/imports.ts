import type { SERVICE_OPERATIONS } from '../../../api/operations/service.ts';
import { plural } from '../../../base/plural.ts';
import { describeFields, describeSetAside, setAsideOf } from '../../../base/set-aside.ts';
import type { Handlers } from '../endpoints.ts';
import {
  AllocationRow,
  type ImportBody,
  type ImportResponse,
  type InUseRow,
  NetworkRow,
} from '../../../api/schemas/imports.ts';
import { NetworkAllocation } from '../../../api/schemas/allocations.ts';
import type { Ignored } from '../../../api/unknown-names/members.ts';
import { rowChecker } from '../../../api/unknown-names/rows.ts';
import { fromProxmoxIpam } from '../../../api/values/proxmox-row.ts';
import { Network } from '../../../api/schemas/networks.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { type Cidr, parseCidr } from '../../../base/net/cidr.ts';
import { parseRange, RANGE_RULE } from '../../../base/net/range.ts';
import type { RangeInUse } from '../../../features/ipam/transfer/import-reservations.ts';
import type { ImportRow, RowOrError, ImportSummary, Imports } from '../../../features/ipam/transfer/imports.ts';
import type { Exports } from '../../../features/ipam/transfer/exports.ts';
import type { Accounts } from '../../../features/clouds/service/accounts.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { respondJson, respondText } from '../respond.ts';
import { importRowOf } from '../requests/allocation-body.ts';
import type { HttpLog } from '../error-handler.ts';
import { reportIgnored } from '../ignored-warnings.ts';
import { warnOfReplacedNetworks } from '../freed-addresses.ts';
import { acceptExported, findSpellingTwins } from '../requests/earlier-export.ts';
import { readRowStepwise } from '../requests/import-row.ts';
import { restoreRowsOf } from '../requests/restore-rows.ts';
import { SameMacs } from '../same-macs.ts';
import { scopeOf, untilAbandoned } from '../access.ts';
import { warnOfUse } from '../use-warning.ts';
import { accountSpecOf } from './accounts.ts';
import { newNetworkOf } from '../requests/network-body.ts';

interface Services {
  readonly imports: Imports;
  readonly exports: Exports;
  readonly accounts: Accounts;
}

const checkNetwork = rowChecker('network row', NetworkRow, Network, {
  name: 'expires_at',
  onlyWith: ['status', 'reserved'],
});
const checkAllocation = rowChecker('allocation row', AllocationRow, NetworkAllocation, {
  name: 'primary',
  onlyWith: ['primary', true],
});

/** The handlers of exports and imports. */
export function importHandlers(
  { imports, exports, accounts }: Services,
  log: HttpLog,
): Handlers<Pick<typeof SERVICE_OPERATIONS, '/api/v1/import' | '/api/v1/export'>> {
  return {
    'GET /api/v1/export': async (ctx, { query }) => {
      respondText(ctx, 'json', await exports.export(scopeOf(ctx), query.network, query.vrf));
    },

    'POST /api/v1/import': async (ctx, { query, body }) => {
      const dryRun = query.dry_run ?? false;
      const scope = untilAbandoned(ctx, scopeOf(ctx), dryRun);
      ctx.state.scope = scope; // Warnings about names are keyed by this scope object.

      const ignored = new Map<string, Ignored>();
      requireList(body);
      const accountSpecs = (body.accounts ?? []).map(accountSpecOf);
      let accountCount = await accounts.restore(scope, accountSpecs, true);

      const {
        withMac,
        replaced = [],
        ...summary
      } = isExport(body)
        ? await imports.restore(scope, restoreRowsOf(body), dryRun)
        : await imports.import(scope, await new TimeSlicer(scope.isAbandoned).run(importRowsOf(body, ignored)), dryRun);

      const { leftOut: left_out, refused, ...counts } = viewSummary(summary);
      if (refused.length > 0 && !dryRun) {
        const rows = plural(refused.length, 'row is', 'rows are');
        throw new PoolError('import_refused', `Nothing was imported: ${rows} refused`, { refused });
      }
      if (!dryRun) accountCount = await accounts.restore(scope, accountSpecs, false);

      reportIgnored(ctx, [...ignored.values()]);
      warnOfUse(ctx, cidrsOf(body));
      warnOfReplacedNetworks(ctx, replaced);
      new SameMacs(log).add(withMac).report(ctx);
      respondJson(ctx, 200, {
        dry_run: dryRun,
        ...counts,
        accounts: accountCount,
        left_out,
        refused,
      } satisfies ImportResponse);
    },
  };
}

/** Whether a body is a versioned export. @throws PoolError `invalid_request` if it has fields of an export but no `format` or `version` */
function isExport({ format, version, reservations, released, in_use }: ImportBody): boolean {
  if (format !== undefined && in_use) {
    throw new PoolError('invalid_request', 'in_use cannot be part of an export: send it separately', {
      field: 'in_use',
    });
  }
  if (format !== undefined && version !== undefined) return true;
  const isPart = [format, version, reservations, released].some((member) => member !== undefined);
  if (!isPart) return false;
  const field = format === undefined ? 'format' : 'version';
  const text = `${field} is missing: an export begins with {"format":"ippool","version":1`;
  throw new PoolError('invalid_request', text, { field });
}

/** @throws PoolError `invalid_request` for a body without any list, which would import nothing and call that a success */
function requireList({ networks, reservations, allocations, released, accounts, in_use }: ImportBody): void {
  if (networks ?? reservations ?? allocations ?? released ?? accounts ?? in_use) return;
  throw new PoolError('invalid_request', 'The body has no list of networks or allocations', { field: 'networks' });
}

/** @param ignored receives the unknown names in the rows, such as columns of another product */
function* importRowsOf(
  { networks = [], allocations = [], in_use = [], outside_ranges = true, in_reservation = false }: ImportBody,
  ignored: Map<string, Ignored>,
): Steps<ImportRow[]> {
  const rows: ImportRow[] = [];
  for (const [index, network] of networks.entries()) {
    const row = yield* readRowStepwise(checkNetwork(acceptExported(network), ignored), newNetworkOf);
    rows.push({ list: 'networks', index, row });
  }
  const terms = { outsideRanges: outside_ranges, inReservation: in_reservation };
  const read = (index: number) =>
    readRowStepwise(checkAllocation(fromProxmoxIpam(allocations[index]), ignored), (row) =>
      Object.assign(importRowOf(row), terms),
    );
  // Rows that spell the same UUID differently come first, because a cluster accepts them only in the same commit.
  const twins = yield* findSpellingTwins(allocations);
  for (const index of twins) {
    const row = yield* read(index);
    rows.push({ list: 'allocations', index, row: row instanceof PoolError ? row : { ...row, keepsSpelling: true } });
  }
  for (const index of allocations.keys()) {
    if (!twins.has(index)) rows.push({ list: 'allocations', index, row: yield* read(index) });
  }
  for (const [index, row] of in_use.entries()) rows.push({ list: 'reservations', index, row: rangeInUseOf(row) });
  return rows;
}

function rangeInUseOf({ range: text, network, vrf, reason, may_fill }: InUseRow): RowOrError<RangeInUse> {
  const range = parseRange(text);
  if (!range) return new PoolError('invalid_request', `range is invalid: expected ${RANGE_RULE}`, { field: 'range' });
  return {
    range,
    network: network ?? undefined,
    vrf: vrf ?? undefined,
    reason: reason ?? '',
    mayFill: may_fill,
  };
}

/** Returns the CIDRs of an import's networks, to warn of special-use ranges. */
function cidrsOf({ networks = [] }: ImportBody): Cidr[] {
  return networks.flatMap((row) => {
    const { cidr, point_to_point } = (row ?? {}) as Readonly<Record<string, unknown>>;
    if (point_to_point) return []; // no guest sees its CIDR
    return typeof cidr === 'string' ? (parseCidr(cidr) ?? []) : [];
  });
}

function viewSummary({ refused, ...rest }: ImportSummary) {
  return {
    ...rest,
    leftOut: [...rest.leftOut],
    refused: refused.map(({ list, index, error }) => {
      const { field } = error.details;
      const row = { list, index, field: typeof field === 'string' ? field : '', code: error.code };
      const aside = setAsideOf(error.details);
      if (!aside) return { ...row, error: error.message };
      const text = `ip ${describeSetAside(aside)}. To record it anyway, import it with ${describeFields(aside)}`;
      return { ...row, error: text, set_aside: { ...aside, fields: [...aside.fields] } };
    }),
  };
}
