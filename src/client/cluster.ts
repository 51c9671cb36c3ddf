import type { ClusterStatus, NodeRequest, ServiceNodes } from '../api/schemas/cluster.ts';
import type { ClaimedInvitation, InvitationRequest, NewInvitation } from '../api/schemas/invitations.ts';
import type { Transport } from './transport.ts';

/** The members of a cluster. A single node responds with `route_not_found`. */
export class ClusterClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  status(): Promise<ClusterStatus> {
    return this.#transport.json('GET /api/v1/cluster/status');
  }

  /** Lists the URLs of the nodes. A single server answers too. @param url the URL at which the caller reaches the service */
  nodes(url = this.#transport.server): Promise<ServiceNodes> {
    return this.#transport.json('GET /api/v1/nodes', { query: { url } });
  }

  /** Adds a member, which votes once it has started and caught up. */
  async add(node: NodeRequest['node_id'], addr: string): Promise<void> {
    await this.#transport.json('POST /api/v1/cluster/nodes', { body: { node_id: node, addr } });
  }

  /** Creates the invitation for a new node. It is meant for `ippool cluster invite`, which signs the request with the CA's key. */
  invite(request: InvitationRequest): Promise<NewInvitation> {
    return this.#transport.json('POST /api/v1/cluster/invitations', { body: request });
  }

  /** For setup: exchanges this client's invitation for an admin token with the given secret. A dry run returns undefined. */
  claimInvitation(
    name: string,
    secret: string,
    { dryRun }: { readonly dryRun?: boolean } = {},
  ): Promise<ClaimedInvitation | undefined> {
    return this.#transport.json('POST /api/v1/cluster/invitations/{name}/claim', {
      params: { name },
      query: { dry_run: dryRun },
      body: { secret },
    });
  }

  /** Removes a node. With `revokeTokens`, the same request revokes the tokens that the node got when it joined. */
  async remove(node: NodeRequest['node_id'], options?: { readonly revokeTokens?: boolean }): Promise<void> {
    const query = options?.revokeTokens ? { revoke_tokens: true } : {};
    await this.#transport.json('DELETE /api/v1/cluster/nodes/{node}', { params: { node }, query });
  }
}
