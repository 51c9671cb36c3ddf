import { Reservation, ReservationList, ReservationRequest } from '../schemas/reservations.ts';
import { NETWORK_PATH } from './networks.ts';
import { ACTOR, CHANGE, IF_MATCH, type Operations, PLACEMENT_PARAMETERS, VRF_QUERY } from './operation.ts';
import { header, path, TEXT } from './parameter.ts';

const reservation = path('reservation', 'the id of the reservation', TEXT);
const key = header('Idempotency-Key', 'a repeated request with the same key returns the same reservation');

/** Reservations of addresses in a network. */
export const RESERVATION_OPERATIONS = {
  '/api/v1/networks/{network}/reservations': {
    get: {
      summary: 'List reservations',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, VRF_QUERY, ...PLACEMENT_PARAMETERS],
      responses: { 200: ReservationList },
      lines: Reservation,
      errors: [400, 404, 409, 503],
    },
    post: {
      summary: 'Reserve addresses, optionally for one owner',
      permission: 'operate',
      rateClass: 'reserve',
      parameters: [NETWORK_PATH, VRF_QUERY, key, ACTOR],
      body: ReservationRequest,
      responses: { 201: Reservation },
      hasETag: true,
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}/reservations/{reservation}': {
    get: {
      summary: 'Get a reservation',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, reservation, VRF_QUERY],
      responses: { 200: Reservation },
      hasETag: true,
      errors: [400, 404, 409, 503],
    },
    delete: {
      summary: 'Remove a reservation',
      permission: 'operate',
      rateClass: 'reserve',
      parameters: [NETWORK_PATH, reservation, VRF_QUERY, IF_MATCH, ACTOR],
      responses: { 204: null },
      errors: [400, 404, 409, 412, ...CHANGE],
    },
  },
} as const satisfies Operations;
