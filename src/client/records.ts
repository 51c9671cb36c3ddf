import type { BulkItem } from '../api/schemas/allocations.ts';
import type { ImportBody, ImportResponse } from '../api/schemas/imports.ts';
import type { NetworkRequest } from '../api/schemas/networks.ts';

/** Selects the entries of a list by their addresses. */
export interface PlacementQuery {
  /** Only entries that lie within this CIDR or range. */
  readonly within?: string | undefined;
  /** Only entries that contain this address, or all of this CIDR or range. */
  readonly containing?: string | undefined;
}

export interface AuditFilter extends PlacementQuery {
  readonly limit?: number | undefined;
  /** RFC 3339. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly action?: string | undefined;
  readonly resource?: string | undefined;
  /** Who made the change. */
  readonly user?: string | undefined;
  readonly request_id?: string | undefined;
  readonly vrf?: string | undefined;
}

/** Selects the networks that match every field that is set. */
export interface SummaryQuery {
  readonly vrf?: string | undefined;
  readonly tenant?: string | undefined;
  readonly account?: string | undefined;
  /** A key, or a key and a value such as `team=web`. */
  readonly label?: string | undefined;
}

export interface UsageQuery {
  /** The field to group networks by, such as `tenant` or `label:team`. */
  readonly by?: string | undefined;
  /** RFC 3339. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly step?: 'hour' | 'day' | 'week' | undefined;
}

export interface HistoryQuery extends PlacementQuery {
  readonly vrf?: string | undefined;
  readonly ip?: string | undefined;
  /** Only allocations that existed at this RFC 3339 time, or at any time on this date in UTC. */
  readonly at?: string | undefined;
  readonly vm_id?: string | undefined;
  readonly limit?: number | undefined;
}

export interface ImportRequest extends Readonly<Pick<ImportBody, 'outside_ranges' | 'in_reservation' | 'in_use'>> {
  readonly networks?: readonly NetworkRequest[];
  readonly allocations?: readonly BulkItem[];
  readonly accounts?: ImportBody['accounts'];
}

export type ImportResult = ImportResponse;
export type ImportRefusal = ImportResponse['refused'][number];
