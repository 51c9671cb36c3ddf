import type { RESERVATION_OPERATIONS } from '../../../api/operations/reservations.ts';
import { isPlaced } from '../../../base/net/placement.ts';
import type { Reservations } from '../../../core/allocations/reservations.ts';
import type { Handlers } from '../endpoints.ts';
import { parseIfMatch, respondTagged } from '../etag.ts';
import { respondAll } from '../pagination.ts';
import { keyedIdOf } from '../requests/idempotency-key.ts';
import { reservationRequestOf } from '../requests/reservation-body.ts';
import { respondEmpty } from '../respond.ts';
import { scopeOf } from '../access.ts';
import { Views } from '../views/view.ts';
import { warnOfNoneLeft } from '../use-warning.ts';
import { describeVmsInside } from '../vms-inside.ts';
import { addWarnings } from '../warning.ts';

interface Services {
  readonly reservations: Reservations;
}

/** The handlers of reservations. Paths name a network by its id, name, or CIDR. */
export function reservationHandlers({ reservations }: Services): Handlers<typeof RESERVATION_OPERATIONS> {
  const view = new Views();

  return {
    'GET /api/v1/networks/{network}/reservations': async (ctx, { params, query }) => {
      const found = await reservations.list(scopeOf(ctx), params.network, query.vrf);
      const placed = found.filter(({ network: { cidr, origin }, reservation: { first, last } }) =>
        isPlaced({ family: cidr.family, first: origin + first, last: origin + last }, query),
      );
      await respondAll(ctx, placed.map(view.reservation));
    },

    'POST /api/v1/networks/{network}/reservations': async (ctx, { params, query, body }) => {
      const request = { ...reservationRequestOf(body), id: keyedIdOf(ctx, 'res') };
      const hadRoom = !(await reservations.isFull(scopeOf(ctx), params.network, query.vrf));
      const added = await reservations.add(scopeOf(ctx), params.network, request, query.vrf);

      const vms_inside = await reservations.vmsInside(scopeOf(ctx), added);
      const warning = vms_inside ? describeVmsInside(vms_inside) : reservations.warningOf(scopeOf(ctx), added);
      if (warning !== undefined) addWarnings(ctx, warning);
      if (hadRoom && (await reservations.isFull(scopeOf(ctx), added.network.id))) warnOfNoneLeft(ctx, added.network);
      respondTagged(ctx, 201, view.reservation(added), { vms_inside });
    },

    'GET /api/v1/networks/{network}/reservations/{reservation}': async (ctx, { params, query }) => {
      const found = await reservations.get(scopeOf(ctx), params.network, params.reservation, query.vrf);
      respondTagged(ctx, 200, view.reservation(found));
    },

    'DELETE /api/v1/networks/{network}/reservations/{reservation}': async (ctx, { params, query }) => {
      const { network, reservation } = params;
      await reservations.remove(scopeOf(ctx), network, reservation, query.vrf, parseIfMatch(ctx, view.reservation));
      respondEmpty(ctx);
    },
  };
}
