import type { Tenure as TenureResponse } from '../../../api/schemas/history.ts';
import type { Tenure } from '../../../features/ipam/history/history.ts';

const time = (at: number) => new Date(at).toISOString();

/** Converts an entry of the history to the body of a response. */
export function viewHistory(tenure: Tenure): TenureResponse {
  return {
    network_id: tenure.network,
    vrf: tenure.vrf,
    ip: tenure.ip,
    ...(tenure.end_ip === undefined ? {} : { end_ip: tenure.end_ip }),
    vm_id: tenure.vm_id === '' ? null : tenure.vm_id,
    nic: tenure.nic,
    hostname: tenure.hostname ?? '',
    mac: tenure.mac ?? null,
    ...(tenure.host === undefined ? {} : { host: tenure.host }),
    from: time(tenure.from),
    until: tenure.until === undefined ? null : time(tenure.until),
    reason: tenure.reason ?? null,
    allocated_by: tenure.allocated_by ?? null,
    released_by: tenure.released_by ?? null,
  };
}
