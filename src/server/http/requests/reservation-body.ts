import { invalid, missing, rangeField, timeField } from '../../../api/validation/fields.ts';
import type { ReservationRequest } from '../../../api/schemas/reservations.ts';
import { RANGE_RULE } from '../../../base/net/range.ts';
import { isFromSetup } from '../../../core/pool/reservation/reservation-kind.ts';
import type { NewReservation } from '../../../core/allocations/reservations.ts';

/** Converts the body that describes a new reservation, also with other products' field names. @throws PoolError `invalid_request` */
export function reservationRequestOf(body: ReservationRequest): NewReservation {
  const field = (['range', 'ip_address', 'cidr_or_ip'] as const).find((name) => body[name] !== undefined) ?? 'range';
  const { [field]: range, nic, expires_at, reservation_time, ttl, priority = 0 } = body;
  if (range === undefined) throw missing('range', `specify ${RANGE_RULE}`);

  // `ip_address` comes from another product's API, in which the reason is optional.
  const reason = body.reason ?? body.description ?? (body.ip_address === undefined ? undefined : '');
  if (reason === undefined) throw missing('reason', 'say why the addresses are reserved');

  const vm_id = body.vm_id ?? body.reserved_for;
  if (nic && !vm_id) throw missing('vm_id', 'nic requires it');

  const seconds = ttl ?? reservation_time;
  if (seconds !== undefined && expires_at) throw invalid('expires_at', 'it cannot be combined with a duration');

  return {
    kind: isFromSetup(body) ? 'preexisting' : 'user',
    range: rangeField(field, range),
    // A priority has no effect, because reservations never overlap. It is only noted in the reason, for people to read.
    reason: priority === 0 ? reason : `${reason} (priority ${priority})`.trimStart(),
    responsible: body.owner || undefined,
    owner: vm_id ? { vm_id, nic: nic ?? '' } : undefined,
    expires_at: expires_at === undefined || expires_at === null ? undefined : timeField('expires_at', expires_at),
    ttl: seconds,
  };
}
