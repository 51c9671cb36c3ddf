import type { FencedGroup, FencedGroupRequest } from '../api/schemas/fenced-groups.ts';
import type { Transport } from './transport.ts';

/** Hosts that a cluster manager fences, and the VMs that they may take over from each other. */
export class FencedGroupsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<FencedGroup[]> {
    return this.#transport.json('GET /api/v1/fenced-groups');
  }

  get(group: string): Promise<FencedGroup> {
    return this.#transport.json('GET /api/v1/fenced-groups/{group}', { params: { group } });
  }

  /** Creates a group, or replaces the lists that are given. */
  set(group: string, members: FencedGroupRequest): Promise<FencedGroup> {
    return this.#transport.json('PUT /api/v1/fenced-groups/{group}', { params: { group }, body: members });
  }

  async remove(group: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/fenced-groups/{group}', { params: { group } });
  }
}
