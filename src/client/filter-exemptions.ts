import type { FilterExemption } from '../api/schemas/filter.ts';
import type { Transport } from './transport.ts';

/** The VMs that are exempt from the port filter, such as routers. */
export class FilterExemptionsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<FilterExemption[]> {
    return this.#transport.json('GET /api/v1/filter-exemptions');
  }

  add(vmId: string): Promise<FilterExemption> {
    return this.#transport.json('PUT /api/v1/filter-exemptions/{vm_id}', { params: { vm_id: vmId } });
  }

  async remove(vmId: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/filter-exemptions/{vm_id}', { params: { vm_id: vmId } });
  }
}
