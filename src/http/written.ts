import type { OperationId } from '../api/endpoints.ts';
import type { Scope } from '../service/core/scope.ts';
import { DEFAULT_NETWORK_ID } from '../service/networks/networks.ts';

/** A network by its id, name, or CIDR. */
export interface NamedNetwork {
  readonly network: string;
  readonly vrf?: string | undefined;
}

/** A request other than GET that has succeeded. */
export interface Written {
  readonly scope: Scope;
  /** Where it has allocated. A repeated allocation has no events that would say so. */
  readonly allocatedIn: readonly NamedNetwork[];
}

/** The members of a query or a checked body that say where to allocate. */
interface Placement {
  readonly network?: string | null | undefined;
  readonly network_id?: string | null | undefined;
  readonly cidr?: string | null | undefined;
  readonly networks?: readonly string[] | null | undefined;
  readonly vrf?: string | null | undefined;
  readonly dry_run?: boolean | null | undefined;
  readonly requests?: readonly Placement[] | undefined;
}

/**
 * The networks of a request that allocates, or that confirms a renumbering; none for a dry run and for other requests.
 *
 * @param response its body
 */
export function allocatedIn(
  operation: OperationId,
  input: { readonly query?: unknown; readonly body?: unknown },
  response?: unknown,
): NamedNetwork[] {
  const query = (input.query ?? {}) as Placement;
  const body = (input.body ?? {}) as Placement;
  if (query.dry_run === true) return [];
  if (operation === 'POST /api/v1/ip/allocate') {
    const networks = body.networks ?? [body.network ?? query.network ?? DEFAULT_NETWORK_ID];
    return networks.map((network) => ({ network, vrf: query.vrf ?? undefined }));
  }
  if (operation === 'POST /api/v1/allocations/bulk') {
    return (body.requests ?? []).flatMap(({ network_id, network, cidr, vrf }) =>
      [network_id, network, cidr].flatMap((text) => (text ? { network: text, vrf: vrf ?? undefined } : [])),
    );
  }
  return NAMED_IN_RESPONSE.has(operation) && typeof response === 'string' ? networkIdsIn(response) : [];
}

const NAMED_IN_RESPONSE: ReadonlySet<OperationId> = new Set([
  'POST /api/v1/allocations',
  'PUT /api/v1/vms/{vm_id}',
  'POST /api/v1/networks/{network}/renumbering/confirm',
] as const);

function networkIdsIn(json: string): NamedNetwork[] {
  const networks: NamedNetwork[] = [];
  JSON.parse(json, (key, value: unknown) => {
    if (key === 'network_id' && typeof value === 'string') networks.push({ network: value });
    return value;
  });
  return networks;
}
