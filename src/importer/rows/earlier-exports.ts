import { isObject } from '../../base/input/json.ts';

type Row = Readonly<Record<string, unknown>>;

/**
 * Converts the rows of exports from earlier releases to requests, and leaves other rows unchanged. Their `export` omitted the VRF
 * `default`. Their `journal export` referred to networks by an ID that an import did not keep, wrote "" for a missing VM, and had times
 * in milliseconds.
 */
export function fromEarlierExport(networks: readonly unknown[], allocations: readonly unknown[]): readonly unknown[] {
  const rows = networks.filter(isObject);
  const byId = new Map(rows.flatMap((row) => (row.id === undefined ? [] : [[row.id, row] as const])));
  const hasVrfs = rows.some(({ vrf }) => vrf !== undefined);
  return allocations.map((row) => {
    if (!isObject(row)) return row;
    const request = byId.size === 0 ? row : requestOf(row, byId);
    return hasVrfs && request.vrf === undefined ? { ...request, vrf: 'default' } : request;
  });
}

/** Whether an earlier `export` or `journal export` has written these networks. */
export function isEarlierExport(networks: readonly unknown[]): boolean {
  const isExported = (row: unknown) => isObject(row) && 'strategy' in row && ('drain' in row || 'id' in row);
  return networks.length > 0 && networks.every(isExported);
}

/** Whether rows are from the first `journal export`, which left out the length of every range. */
export function lacksRangeLengths(networks: readonly unknown[], allocations: readonly unknown[]): boolean {
  const isStored = (row: unknown) => isObject(row) && row.id !== undefined && row.created_at === undefined;
  return (
    networks.some(isStored) && !allocations.some((row) => isObject(row) && (row.count ?? row.end_ip) !== undefined)
  );
}

function requestOf({ vm_id, nic, expires_at, ...row }: Row, networks: ReadonlyMap<unknown, Row>): Row {
  const { cidr = row.network } = networks.get(row.network) ?? {};
  return {
    ...row,
    network: cidr,
    ...(vm_id === '' || vm_id === undefined ? {} : { vm_id, nic }),
    expires_at: typeof expires_at === 'number' ? timeOf(expires_at) : expires_at,
  };
}

/** Formats a time. An invalid number is returned unchanged, so that the service explains the error. */
function timeOf(milliseconds: number): string | number {
  const date = new Date(milliseconds);
  return Number.isNaN(date.getTime()) ? milliseconds : date.toISOString();
}
