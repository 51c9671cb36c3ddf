import type {
  RenumberedAddress,
  Renumbering,
  RenumberingChange,
  RenumberingRequest,
} from '../api/schemas/renumberings.ts';
import type { Transport } from './transport.ts';

/** Moves the VMs of a network into another one. `network` is the id, name, or CIDR of the old network. */
export class RenumberingsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists the renumberings, oldest first. */
  list(): Promise<Renumbering[]> {
    return this.#transport.json('GET /api/v1/renumberings');
  }

  /** The renumbering of a network, with its progress. */
  get(network: string, vrf?: string): Promise<Renumbering> {
    return this.#transport.json('GET /api/v1/networks/{network}/renumbering', { params: { network }, query: { vrf } });
  }

  /** Starts a renumbering: the server gives each VM a new address in addition to its old one. Safe to repeat. */
  start(network: string, request: RenumberingRequest, vrf?: string): Promise<Renumbering> {
    return this.#transport.json('POST /api/v1/networks/{network}/renumbering', {
      params: { network },
      query: { vrf },
      body: request,
    });
  }

  /** Pauses or resumes a renumbering, or changes its date. */
  update(network: string, change: RenumberingChange, vrf?: string): Promise<Renumbering> {
    return this.#transport.json('PATCH /api/v1/networks/{network}/renumbering', {
      params: { network },
      query: { vrf },
      body: change,
    });
  }

  /** The old addresses that are left, each with its new one. */
  addresses(network: string, vrf?: string): Promise<RenumberedAddress[]> {
    return this.#transport.json('GET /api/v1/networks/{network}/renumbering/addresses', {
      params: { network },
      query: { vrf },
    });
  }

  /** Releases the old addresses of up to 100 VMs, all or none. Safe to repeat. */
  confirm(network: string, vmIds: readonly string[], vrf?: string): Promise<Renumbering> {
    return this.#transport.json('POST /api/v1/networks/{network}/renumbering/confirm', {
      params: { network },
      query: { vrf },
      body: { vm_ids: vmIds },
    });
  }

  /** Aborts a renumbering: the server releases the new addresses of VMs that still have their old ones. */
  abort(network: string, vrf?: string): Promise<Renumbering> {
    return this.#transport.json('POST /api/v1/networks/{network}/renumbering/abort', {
      params: { network },
      query: { vrf },
    });
  }

  /** Removes a renumbering that has ended. Requests for the old network are no longer forwarded. */
  async remove(network: string, vrf?: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/networks/{network}/renumbering', {
      params: { network },
      query: { vrf },
    });
  }
}
