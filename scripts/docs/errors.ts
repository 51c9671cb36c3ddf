import { exitCodeOf } from '../../src/cli/exit.ts';
import { type ErrorCode, PoolError } from '../../src/base/errors.ts';
import { STATUS } from '../../src/server/http/errors.ts';
import { code, page, table } from './markdown.ts';

/** Errors that stop a start or a command. No response contains them. */
const LOCAL_ERRORS = {
  usage: 'A flag, setting, or command is invalid.',
  data_corrupt: 'The data is damaged. See [Verify and repair](../operate/data-folder.md#verify-and-repair).',
  data_io: 'The disk failed, or a file cannot be opened.',
  data_locked: 'Another process is using the data folder or the node ID.',
  data_mismatch: 'The data is missing, or belongs to another network or a newer release.',
  listen_failed: 'The server cannot listen on its address or socket.',
  member_ended: "The node's own etcd member has stopped.",
  node_removed: 'The node was removed from its cluster.',
} as const satisfies Partial<Record<ErrorCode, string>>;

const API_ERRORS: Readonly<Record<Exclude<ErrorCode, keyof typeof LOCAL_ERRORS>, string>> = {
  invalid_request:
    'Correct the field in `details.field`. A request that arrives too slowly has status 408, and one with oversized headers 431.',
  invalid_address: 'The address is malformed, or is not in the network.',
  invalid_json: 'The body is not valid JSON.',
  unauthorized: 'The token is missing, unknown, expired, or revoked.',
  forbidden: "The token's [role](roles.md) or limits do not permit this call.",
  foreign_origin: 'The origin or host name is not allowed. See `--allow-origin` and `--allow-host`.',
  certificate_required: 'Send a client certificate that `--tls-client-ca` accepts.',
  route_not_found: 'There is no such path.',
  allocation_not_found: 'There is no such allocation. After a repeated release, this means that the release is done.',
  network_not_found: 'No network that you can see has this ID, name, or CIDR.',
  reservation_not_found: 'There is no such reservation; it may have expired.',
  node_not_found: 'The cluster has no such node.',
  token_not_found: 'There is no such token.',
  tenant_not_found: 'There is no such tenant.',
  account_not_found: 'There is no such account.',
  recommendation_not_found: 'There is no such recommendation; it may no longer apply.',
  webhook_not_found: 'There is no such webhook.',
  drift_not_found: 'There is no such drift; it may have been resolved.',
  rule_not_found: 'There is no such drift rule.',
  proposal_not_found: 'There is no such proposal.',
  policy_not_found: 'There is no such policy.',
  plan_not_found: 'There is no such saved plan.',
  renumbering_not_found: 'The network has no renumbering.',
  provider_not_found: 'There is no such provider.',
  resource_not_found: 'No provider has reported this resource.',
  method_not_allowed: 'Use one of the methods in the `Allow` header.',
  address_mismatch: 'The owner has a different address than the request names.',
  host_mismatch:
    'The VM runs on another host, or a declaration would release an address during a live migration. Nothing was changed.',
  lifetime_mismatch: 'The allocation does not have the lifetime that `if_lifetime` names. Nothing was released.',
  host_not_found: 'No agent has registered with this name, or its host was declared dead.',
  fenced_group_not_found: 'There is no such fenced group.',
  host_alive: 'The host has reported recently, or has not been declared dead.',
  host_conflict: 'Another machine is registered under this host name. Rename a clone, or run `ippool host replace`.',
  stale_request:
    "An agent's request is out of date, usually because the VM has started or moved since. Nothing was changed.",
  address_taken: 'The requested address is in use; `details` says by whom.',
  address_reserved: 'The requested address is held back, for example by a reservation or an exclusion.',
  mac_taken: 'The network has `unique_mac`, and another VM has this MAC address.',
  network_overlap: 'The CIDR overlaps another network in the VRF.',
  network_exists: 'Another network already has this name or ID.',
  network_in_use: 'Something in the network, or something that refers to it, prevents this change.',
  history_incomplete: 'A deleted network cannot be restored, because the history lacks some of its allocations.',
  network_draining: 'The network is not `active`, so it provides no new addresses.',
  network_realized: "The network's cloud subnet cannot follow this change.",
  ambiguous_vrf:
    'Several VRFs match: repeat the request with a `vrf` from `details.candidates`. Or the addresses of a VM belong to several tenants or hosts: see [Declarations](allocations.md#declarations).',
  ambiguous_network:
    'The name or CIDR to purge matches several networks, including deleted ones: use an ID from `details.candidates`.',
  reservation_overlap: 'The range overlaps a reservation.',
  unsafe_reconcile:
    'The list of live VMs is empty or lacks more than half of them, or a `complete` list has no known VM. Check the list.',
  import_refused: 'Some rows are invalid, so nothing was imported. The response lists them.',
  node_exists: 'The cluster already has this node.',
  quorum_at_risk: 'A member is down or still catching up, so the change would endanger the quorum.',
  token_exists: 'Another token has this name or secret.',
  token_expired: 'The token has expired, so it cannot be rotated. Revoke it, and create a new one.',
  last_admin: 'One admin token without an expiry must exist. Create it first.',
  tenant_conflict: 'Another tenant has this VRF or network, or the tenant still has tokens.',
  quota_exceeded: 'A [quota](../operate/tenants.md#quotas) is used up. Release addresses, or raise it.',
  proposal_conflict: 'The proposal has begun, ended, or expired, or conflicts with the one in `details.proposal`.',
  approval_required: 'A policy covers this request. Get `details.proposal` approved, then repeat the request.',
  plan_outdated: 'The plan is already applied, or its space has been taken. Rebase it.',
  renumbering_conflict: "The renumbering's state does not allow this.",
  provider_conflict: "The provider's type does not support this, or one of its limits is reached.",
  webhook_exists: 'A webhook has this URL already, or the limit of 50 is reached.',
  conflict: 'Another request is changing the same object. Try again.',
  position_gone: 'The history no longer reaches this position. Read the current state, and continue from there.',
  precondition_failed: 'The object has changed. Read it again, and retry with its new `ETag`.',
  payload_too_large: 'The body exceeds the [limit of this call](../operate/limits.md#requests).',
  commit_too_large: 'The request is [too large for a cluster](../operate/etcd.md#size-of-a-request). Split it.',
  unsupported_media_type: 'Send `Content-Type: application/json`.',
  rate_limited: 'A [rate limit](../operate/limits.md) is exceeded. Wait for `Retry-After` seconds.',
  internal: 'This is a bug. The log has the details under the request ID.',
  pool_exhausted: 'No address or block is free. Try again later, or enlarge the network.',
  loading: 'The service is starting. Try again.',
  agents_pending:
    'After a loss or a restore, a host has not reported its VMs again, or an agent disputes an address of this VM. See `ippool status`.',
  service_replaced:
    'A recovered service has replaced this one. Use the URL in `details.successor`; see [A replaced service](../operate/replaced-service.md).',
  overloaded: 'The service has too many requests. Try again.',
  store_unavailable:
    'The database is unreachable. The change may have taken effect; see [Retries](api-conventions.md#retries-and-idempotency).',
  login_unavailable: 'The OpenID Connect provider is unreachable. API tokens still work.',
  storage_full:
    'The disk or database is full, or the heap has no room for more networks, or for the first allocation of one. Nothing was changed, and reads still work.',
};

const EXAMPLE = {
  error: 'No available IPs in pool',
  code: 'pool_exhausted',
  status: 503,
  details: {},
  request_id: '…',
};

export function errorsPage(): string {
  const entries = (table: object) => Object.entries(table) as [ErrorCode, string][];
  const exitCode = (name: ErrorCode) => String(exitCodeOf(new PoolError(name, '')));
  return page(
    'Errors',
    'Every error response has this form. Programs should use `code`, because the text in `error` may change. Errors that are worth retrying have a `Retry-After` header.',
    ['```json', JSON.stringify(EXAMPLE), '```'].join('\n'),
    'The tables also give the [exit code](cli-conventions.md#exit-codes) of a command that meets the error.',
    '## API errors',
    table(
      ['status', 'code', 'exit code', 'meaning'],
      entries(API_ERRORS)
        .toSorted(([a], [b]) => STATUS[a] - STATUS[b])
        .map(([name, meaning]) => [String(STATUS[name]), code(name), exitCode(name), meaning]),
    ),
    '## Errors of the server and the command line',
    table(
      ['code', 'exit code', 'meaning'],
      entries(LOCAL_ERRORS).map(([name, meaning]) => [code(name), exitCode(name), meaning]),
    ),
  );
}
