import type { OperationId } from '../endpoints.ts';

/** The operations that a join secret may call before it is claimed. They are enough for a dry run of setup. */
const BEFORE_CLAIM: readonly OperationId[] = [
  'GET /api/v1/networks',
  'GET /api/v1/networks/{network}',
  'GET /api/v1/networks/{network}/reservations',
  'GET /api/v1/allocations',
  'GET /api/v1/hosts/{host}/join',
  'POST /api/v1/hosts/{host}/join',
];

/** The operations that a claimed join secret may call, to adopt the host's VMs. features/hypervisors/holds/join-limits.ts limits their changes. */
const AFTER_CLAIM: readonly OperationId[] = [
  ...BEFORE_CLAIM,
  'PATCH /api/v1/networks/{network}',
  'POST /api/v1/networks/{network}/reservations',
  'DELETE /api/v1/networks/{network}/reservations/{reservation}',
  'POST /api/v1/allocations',
  'PATCH /api/v1/allocations/{id}',
  'POST /api/v1/allocations/{id}/release',
  'DELETE /api/v1/hosts/{host}/join-secret',
];

/** The operations that the secret of a new node may call. Its claim revokes it. */
const INVITED: readonly OperationId[] = ['GET /api/v1/cluster/status', 'POST /api/v1/cluster/invitations/{name}/claim'];

/** Whether a join token may call an operation. Its role does not matter. */
export function isPartOfJoining(
  { claimed, node }: { readonly claimed?: true; readonly node?: true },
  operation: OperationId,
): boolean {
  return (node ? INVITED : claimed ? AFTER_CLAIM : BEFORE_CLAIM).includes(operation);
}
