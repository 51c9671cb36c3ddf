import type { ConfigFormat } from '../api/values/config-formats.ts';
import type {
  AddressReplacement,
  DeclaredVm,
  DeletedVm,
  ListedVm,
  MovedVm,
  RestoredVm,
  Vm,
  VmAmendment,
  VmChange,
  VmMove,
  VmRequest,
} from '../api/schemas/vms.ts';
import type { Chain } from '../api/schemas/why.ts';
import { ApiError } from './errors.ts';
import { type IfExists, ignoringNotFound, type MustExist } from './if-exists.ts';
import type { Page, Transport } from './transport.ts';

interface VmFilter {
  /** Only VMs that run on this host, or are migrating to it. */
  readonly host?: string | undefined;
  /** ID, name, or CIDR. */
  readonly network?: string | undefined;
  readonly hostname?: string | undefined;
  /** A host name, an alias, a full DNS name, or the name in the hypervisor. */
  readonly name?: string | undefined;
  readonly vrf?: string | undefined;
  /** As in the console: part of a text, an address or its beginning, or a CIDR. */
  readonly search?: string | undefined;
  /** `name` or `host`, with a `-` before it for descending order. */
  readonly sort?: string | undefined;
}

interface VmOptions {
  /** Only the VM's addresses in this VRF. */
  readonly vrf?: string | undefined;
}

interface WhyOptions extends VmOptions {
  /** Milliseconds to wait for the response, instead of the client's `timeout`. @internal */
  readonly timeout?: number | undefined;
}

interface DryRunOptions extends VmOptions {
  readonly dry_run?: boolean | undefined;
}

interface RestoreOptions extends DryRunOptions {
  /** Only these former addresses. The VM need not be deleted then, and keeps the addresses that it has. */
  readonly ips?: readonly string[] | undefined;
}

interface ChangeOptions extends DryRunOptions {
  /** An ID for one instance of the VM. `delete` releases nothing if `set` has since named another instance. */
  readonly instance?: string | undefined;
}

interface DeleteOptions extends ChangeOptions {
  /** Release nothing if the VM runs on another host. */
  readonly host?: string | undefined;
  /** Required to release addresses of several VRFs, tenants, or hosts at once. */
  readonly all_vrfs?: boolean | undefined;
}

interface ConfigOptions extends VmOptions {
  /** Only the NIC with this name. */
  readonly nic?: string | undefined;
  readonly family?: 4 | 6 | undefined;
}

interface RefusedMove {
  readonly vm_id: string;
  readonly error: ApiError;
}

interface Moves {
  readonly moved: MovedVm[];
  readonly refused: RefusedMove[];
}

/** The number of VMs in a page. */
const PAGE = 1000;

/** VMs, each with all its NICs and addresses. */
export class VmsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists VMs in the order of their first matching address, unless the filter has `sort`. */
  async *list(filter: VmFilter = {}): AsyncGenerator<ListedVm, void> {
    for await (const page of this.#transport.pages('GET /api/v1/vms', { query: { ...filter, limit: PAGE } })) {
      yield* page;
    }
  }

  /** One page of the list. @param where.cursor the `next` of the page before */
  page(
    filter: VmFilter,
    where: { readonly cursor?: string | undefined; readonly limit: number },
  ): Promise<Page<ListedVm>> {
    return this.#transport.page('GET /api/v1/vms', { query: { ...filter, ...where } });
  }

  get(vmId: string, options: VmOptions = {}): Promise<Vm> {
    return this.#transport.json('GET /api/v1/vms/{vm_id}', { params: { vm_id: vmId }, query: { ...options } });
  }

  /** Finds a guest by its number in Proxmox. */
  getByVmid(vmid: string, options: VmOptions = {}): Promise<Vm> {
    return this.#transport.json('GET /api/v1/vms/{vm_id}', {
      params: { vm_id: vmid },
      query: { ...options, by: 'vmid' },
    });
  }

  /** Follows the chain from the VM's allocation to its lease and DNS name, and names the first broken link. */
  why(vmId: string, options: WhyOptions = {}): Promise<Chain> {
    const { timeout, ...query } = { ...options };
    return this.#transport.json('GET /api/v1/vms/{vm_id}/why', { params: { vm_id: vmId }, query, timeout });
  }

  /** Returns the network configuration for the VM's guest. `onWarning` is told about settings that the format cannot express. */
  async config(vmId: string, format: ConfigFormat, options: ConfigOptions = {}): Promise<string> {
    let text = '';
    for await (const piece of this.#transport.text('GET /api/v1/vms/{vm_id}/config', {
      params: { vm_id: vmId },
      query: { format, ...options },
      mediaType: 'text/plain',
    })) {
      text += piece;
    }
    return text;
  }

  /**
   * Declares all NICs of a VM: allocates missing addresses, and releases those that only an earlier call listed. With `nic_changes`, it
   * changes only the NICs that those name.
   */
  set(vmId: string, request: VmRequest | VmAmendment, options: ChangeOptions = {}): Promise<DeclaredVm> {
    return this.#transport.json('PUT /api/v1/vms/{vm_id}', {
      params: { vm_id: vmId },
      query: { ...options },
      body: request,
      // A repeated removal is refused, because the NIC or the address is gone by then.
      isRepeatable: !('nic_changes' in request && removesAny(request.nic_changes)),
    });
  }

  /** Changes the names, description, host, MACs, or addresses of a VM in one commit, and keeps everything else. Safe to repeat. */
  update(vmId: string, change: VmChange, options: DryRunOptions = {}): Promise<DeclaredVm> {
    return this.#transport.json('PATCH /api/v1/vms/{vm_id}', {
      params: { vm_id: vmId },
      query: { ...options },
      body: change,
    });
  }

  /** Replaces the addresses that a VM has in the networks of `ips`, and keeps everything else. Safe to repeat. */
  replaceAddresses(vmId: string, request: AddressReplacement, options: DryRunOptions = {}): Promise<DeclaredVm> {
    return this.#transport.json('POST /api/v1/vms/{vm_id}/replace-addresses', {
      params: { vm_id: vmId },
      query: { ...options },
      body: request,
    });
  }

  /** Assigns a VM to another host, and releases nothing. Taking it from a host that was not declared dead needs `force`. Safe to repeat. */
  move(vmId: string, request: VmMove, options: DryRunOptions = {}): Promise<MovedVm> {
    return this.#transport.json('POST /api/v1/vms/{vm_id}/move', {
      params: { vm_id: vmId },
      query: { ...options },
      body: request,
    });
  }

  /** Moves all VMs of a host, one by one. A refusal that concerns only one VM does not stop the others. Safe to repeat. */
  async moveAll(request: VmMove & { readonly from: string }, options: DryRunOptions = {}): Promise<Moves> {
    const moves: Moves = { moved: [], refused: [] };
    for await (const outcome of this.moveEach(request, options)) {
      if ('error' in outcome) moves.refused.push(outcome);
      else moves.moved.push(outcome);
    }
    return moves;
  }

  /** As {@link moveAll}, but yields each outcome at once, so that the caller knows what is done if the service fails halfway. */
  async *moveEach(
    request: VmMove & { readonly from: string },
    options: DryRunOptions = {},
  ): AsyncGenerator<MovedVm | RefusedMove, void> {
    for await (const { vm_id, migrating_to } of this.list({ host: request.from, vrf: options.vrf })) {
      if (migrating_to === request.from) continue;
      yield await this.move(vm_id, request, options).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.details.vm_id === undefined) throw error;
        return { vm_id, error };
      });
    }
  }

  /** Gives a deleted VM its addresses and metadata back, all or none, apart from the addresses listed in `skipped`. Safe to repeat. */
  restore(vmId: string, options: RestoreOptions = {}): Promise<RestoredVm> {
    const { ips, ...query } = { ...options };
    return this.#transport.json('POST /api/v1/vms/{vm_id}/restore', {
      params: { vm_id: vmId },
      query: { ...query, ips: ips?.join() },
    });
  }

  /** Releases all addresses of a VM, and returns the VM as it was. With `ifExists`, the result is undefined if it has no address. */
  delete(vmId: string, options?: DeleteOptions & MustExist): Promise<DeletedVm>;
  delete(vmId: string, options: DeleteOptions & IfExists): Promise<DeletedVm | undefined>;
  // oxlint-disable-next-line typescript/unified-signatures -- see MustExist
  delete(vmId: string, options?: DeleteOptions): Promise<DeletedVm>;
  delete(vmId: string, options?: DeleteOptions & (IfExists | MustExist)): Promise<DeletedVm | undefined> {
    // A caller in JavaScript may pass null.
    const { ifExists, ...query } = options ?? {};
    const call = { params: { vm_id: vmId }, query, isRepeatable: true };
    const deleted = this.#transport.json('DELETE /api/v1/vms/{vm_id}', call);
    return ifExists ? ignoringNotFound(deleted) : deleted;
  }
}

function removesAny({ set = [], remove = [] }: VmAmendment['nic_changes']): boolean {
  return remove.length > 0 || set.some(({ remove_networks = [] }) => remove_networks.length > 0);
}
