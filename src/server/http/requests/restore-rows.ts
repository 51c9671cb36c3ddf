import { AllocationRecord, NetworkRecord, ReleasedRecord, ReservationRecord } from '../../../api/schemas/exports.ts';
import { checker } from '../../../api/validation/validate.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { RestoreRow } from '../../../features/ipam/transfer/imports.ts';
import { changeMetadata, lifecycleOf } from '../../../features/ipam/networks/networks.ts';
import { takeMetadata } from './metadata.ts';
import { readRow } from './import-row.ts';
import { addressField, timeField } from '../../../api/validation/fields.ts';

const checkNetwork = checker(NetworkRecord);
const checkReservation = checker(ReservationRecord);
const checkAllocation = checker(AllocationRecord);
const checkReleased = checker(ReleasedRecord);

/** The lists of an export. */
export interface RestoreLists {
  readonly networks?: readonly unknown[];
  readonly reservations?: readonly unknown[];
  readonly allocations?: readonly unknown[];
  readonly released?: readonly unknown[];
}

/** Converts the records of an export. Each is validated separately, so that every invalid record can be reported. */
export function* restoreRowsOf(lists: RestoreLists): Generator<RestoreRow> {
  const { networks = [], reservations = [], allocations = [], released = [] } = lists;
  for (const [index, row] of networks.entries()) {
    yield { list: 'networks', index, row: readRow(checkNetwork, row, networkOf) };
  }
  for (const [index, row] of reservations.entries()) {
    yield { list: 'reservations', index, row: readRow(checkReservation, row, reservationOf) };
  }
  for (const [index, row] of allocations.entries()) {
    yield { list: 'allocations', index, row: readRow(checkAllocation, row, allocationOf) };
  }
  for (const [index, row] of released.entries()) {
    yield { list: 'released', index, row: readRow(checkReleased, row, releasedOf) };
  }
}

function networkOf({ vrf = DEFAULT_VRF, gateway, status, drain, reservations, retired, ...row }: NetworkRecord) {
  const { meta: change, rest } = takeMetadata(row);
  const meta = changeMetadata(undefined, change);
  return {
    ...withTimes(rest, ['created_at', 'updated_at', 'expires_at', 'deleted_at', 'kept_until']),
    vrf,
    gateway,
    reservations: reservations?.map(reservationOf),
    ...(retired && { retired: retired.map(retiredOf) }),
    ...(meta && { meta }),
    ...lifecycleOf({ status, drain }, {}),
  };
}

function retiredOf({ ip, at }: { readonly ip: string; readonly at: string }) {
  const { family, value } = addressField('retired', ip);
  return { ip: formatAddress(family, value), at: timeField('retired', at) };
}

function reservationOf({ vm_id, nic = '', owner: responsible, ...row }: ReservationRecord) {
  const owner = vm_id === undefined ? undefined : { vm_id, nic };
  return { expires_at: undefined, ...withTimes(row, ['created_at', 'expires_at']), responsible, owner };
}

function allocationOf({ primary, aliases, ptr, ...row }: AllocationRecord) {
  const { meta: change, rest } = takeMetadata(row);
  const meta = changeMetadata(undefined, { ...change, primary, aliases, ptr });
  return { ...withOwner(withTimes(rest, ['allocated_at', 'expires_at', 'missing_since'])), ...(meta && { meta }) };
}

function releasedOf(row: ReleasedRecord) {
  return withOwner(withTimes(row, ['cooling_until', 'sticky_until']));
}

type InMilliseconds<T, K extends keyof T> = { [Name in keyof T]: Name extends K ? number : T[Name] };

function withTimes<T extends object, K extends keyof T & string>(row: T, names: readonly K[]): InMilliseconds<T, K> {
  const times = names.flatMap((name) => {
    const text = row[name];
    return typeof text === 'string' ? [[name, timeField(name, text)]] : [];
  });
  return { ...row, ...Object.fromEntries(times) } as InMilliseconds<T, K>;
}

interface OwnerRecord {
  readonly vm_id?: string;
  readonly nic?: string;
  readonly idempotency_key?: string;
}

function withOwner<T extends OwnerRecord>({ vm_id = '', nic = '', idempotency_key: key, ...row }: T) {
  return { ...row, vm_id, nic, ...(key === undefined ? {} : { key }) };
}
