import type { BulkResponse } from '../../api/schemas/allocations.ts';
import type { AllocationResult, Outcome } from '../../service/allocations/allocations.ts';
import type { Network } from '../../service/networks/networks.ts';
import type { PoolError } from '../../errors.ts';
import { errorBody, STATUS } from '../errors.ts';
import type { Serializable, Views } from './view.ts';

type Result = Serializable<Omit<BulkResponse['results'][number], 'allocation'>> & { readonly allocation?: object };

/**
 * The JSON of the response to a bulk request, encoded slice by slice: the results of one slice become bytes before the next
 * is decided, so that the garbage collector never traverses ten thousand allocations.
 */
export class BulkBody {
  readonly #view: Views;
  readonly #requestId: string;
  readonly #results: Buffer[] = [];
  /** The first request that each full network refused. */
  readonly #exhausted = new Map<unknown, PoolError>();
  #created = 0;
  #existing = 0;
  #failed = 0;

  constructor(view: Views, requestId: string) {
    this.#view = view;
    this.#requestId = requestId;
  }

  add(outcomes: readonly Outcome[]): void {
    if (outcomes.length === 0) return;
    const templates = new Map<Network, Template>();
    let text = '';
    for (const outcome of outcomes) text += `,${this.#encode(outcome, templates)}`;
    this.#results.push(Buffer.from(this.#results.length === 0 ? text.slice(1) : text));
  }

  /** What to log: one error for each network that has no address left. */
  get refusals(): readonly PoolError[] {
    return [...this.#exhausted.values()];
  }

  parts(): Buffer[] {
    const counts = { created: this.#created, existing: this.#existing, failed: this.#failed };
    const head = `${JSON.stringify(counts).slice(0, -1)},"results":[`;
    return [Buffer.from(head), ...this.#results, Buffer.from(']}')];
  }

  #encode(outcome: Outcome, templates: Map<Network, Template>): string {
    if ('error' in outcome) {
      const { error } = outcome;
      this.#failed++;
      const { network } = error.details;
      if (error.code === 'pool_exhausted' && !this.#exhausted.has(network)) this.#exhausted.set(network, error);
      const status = STATUS[error.code];
      return encode({ status, error: errorBody(error, status, this.#requestId) });
    }
    const { created, network, allocation } = outcome;
    if (created) this.#created++;
    else this.#existing++;
    if (!created || !isPlain(outcome)) {
      return encode({ status: created ? 201 : 200, allocation: this.#view.allocation(outcome) });
    }
    let template = templates.get(network);
    if (template?.allocated_at !== allocation.allocated_at) {
      template = new Template(this.#view, outcome);
      templates.set(network, template);
    }
    return template.fill(outcome);
  }
}

function encode(result: Result): string {
  return JSON.stringify(result);
}

/** Whether the result differs only in address, VM, and host name from others of the same network and time. */
function isPlain({ allocation: { nic, offset, last, attributes } }: AllocationResult): boolean {
  for (const name in attributes) if (name !== 'hostname') return false;
  return nic === '' && last === offset;
}

/** A character that no other value in a response contains. */
const PLACEHOLDER = '\0';

/** The JSON that all plain results of one network and time share. Filling it in costs less than half of JSON.stringify. */
class Template {
  readonly allocated_at: number;
  readonly #view: Views;
  readonly #pieces: readonly string[];

  constructor(view: Views, result: AllocationResult) {
    this.#view = view;
    this.allocated_at = result.allocation.allocated_at;
    const unique = { id: PLACEHOLDER, ip: PLACEHOLDER, vm_id: PLACEHOLDER, hostname: PLACEHOLDER };
    const allocation = { ...view.allocation(result), ...unique };
    this.#pieces = encode({ status: 201, allocation }).split(JSON.stringify(PLACEHOLDER));
  }

  fill(result: AllocationResult): string {
    const { network, allocation } = result;
    const { offset, vm_id, attributes } = allocation;
    const [first, beforeIp, beforeVm, beforeHostname, last] = this.#pieces;
    const id = this.#view.id(result);
    const vm = vm_id === '' ? 'null' : JSON.stringify(vm_id);
    const hostname = JSON.stringify(attributes.hostname ?? '');
    return `${first}"${id}"${beforeIp}"${network.ipAt(offset)}"${beforeVm}${vm}${beforeHostname}${hostname}${last}`;
  }
}
