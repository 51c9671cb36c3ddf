import type { OperationId } from '../endpoints.ts';

// The names that an operation accepts, although neither its request nor its response declares them.

interface ExtraNames {
  /** Fields that mean nothing to the operation, most of which DotMac or CloudPAM documents. They cause a warning. */
  readonly withoutEffect: readonly string[];
  /** Fields that the resource has in a list, or with `?names=dotmac`. A client may send such a response back too. */
  readonly returned: readonly string[];
  /** Query parameters that DotMac documents, and that cannot change the result, because the path identifies the network. */
  readonly parameters: readonly string[];
}

const words = (text: string) => text.trim().split(/\s+/);

const NETWORK = words(`
  parent depth stats free_ranges deleted_at kept_until
  network_id network_type tenant_id dhcp_enabled total_addresses usable_addresses`);

const ALLOCATION = words(`
  allocation_id ip_address assigned_to mac_address tenant_id allocation_type allocation_status assigned_resource_id
  assigned_resource_type lease_time renewed_at created_at updated_at days_until_expiry is_expired is_active`);

const RESERVATION = words(`
  reservation_id reserved_at updated_at reservation_status is_expired is_active minutes_until_expiry`);

const BY_OPERATION: Readonly<Partial<Record<OperationId, Partial<ExtraNames>>>> = {
  'POST /api/v1/networks': {
    withoutEffect: ['enable_planning', 'parent_id', 'parent_pool_id', 'ip_version', 'scope'],
    returned: NETWORK,
  },
  'PATCH /api/v1/networks/{network}': { returned: NETWORK },
  'GET /api/v1/networks/{network}': { parameters: ['tenant_id'] },
  'GET /api/v1/networks/{network}/stats': { parameters: ['tenant_id'] },
  'POST /api/v1/networks/{network}/reservations': {
    withoutEffect: ['tenant_id', 'network_id'],
    returned: RESERVATION,
  },
  'POST /api/v1/allocations': { withoutEffect: ['account_id'], returned: ALLOCATION },
  // `ippool allocate --from` passes on the column `primary`, which only an import can apply.
  'POST /api/v1/allocations/bulk': { withoutEffect: ['primary'], returned: ALLOCATION },
  'PATCH /api/v1/allocations/{id}': { returned: ALLOCATION },
  'POST /api/v1/allocations/{id}/renew': { returned: ALLOCATION },
};

export function extraNamesOf(id: string): ExtraNames {
  const { withoutEffect = [], returned = [], parameters = [] } = BY_OPERATION[id as OperationId] ?? {};
  return { withoutEffect: [...withoutEffect, 'custom_fields'], returned, parameters };
}
