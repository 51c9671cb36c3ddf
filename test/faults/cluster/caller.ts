import { eventually } from '../../support/until.ts';
import { Http, type HttpResponse, NoResponse, NotSent } from './http.ts';
import type { Node } from './node.ts';
import type { Answer, Listing, Recorder, Verb } from './record.ts';

/** Codes that guarantee that nothing was done. */
export const REFUSED: ReadonlySet<string> = new Set([
  'conflict',
  'loading',
  'rate_limited',
  'storage_full',
  'address_mismatch',
  'network_not_found',
  'payload_too_large',
]);

/** The number of responses with each code. */
export type Tally = Map<string, number>;

/** Calls nodes and records every attempt. */
export class Caller {
  readonly #http: Http;
  readonly #recorder: Recorder;
  readonly tally: Tally = new Map();

  constructor(recorder: Recorder, timeout?: number) {
    this.#recorder = recorder;
    this.#http = new Http(timeout);
  }

  allocate(node: Node, owner: string): Promise<Answer> {
    return this.#ask(node, owner, 'allocate', 'POST', '/api/v1/ip/allocate', { vm_id: owner });
  }

  /** @param only releases this address and no other */
  release(node: Node, owner: string, only?: string): Promise<Answer> {
    const query = only === undefined ? '' : `?ip=${only}`;
    return this.#ask(node, owner, 'release', 'DELETE', `/api/v1/ip/release/${owner}${query}`, undefined, only);
  }

  lookup(node: Node, owner: string): Promise<Answer> {
    return this.#ask(node, owner, 'lookup', 'GET', `/api/v1/ip/${owner}`);
  }

  /** Changes how the network of all owners chooses addresses. */
  async choose(node: Node, strategy: 'round-robin' | 'random'): Promise<void> {
    const { status } = await this.#repeat(node, 'PATCH', '/api/v1/networks/default', { strategy });
    if (status !== 200) throw new Error(`${node.name} answers ${status} to a change of the network`);
  }

  /** Resolves when a node has applied everything that is committed, because a lookup waits for that. */
  async catchUp(node: Node): Promise<void> {
    const { status } = await this.#repeat(node, 'GET', '/api/v1/ip/nobody');
    if (status !== 404) throw new Error(`${node.name} answers ${status} to a lookup`);
  }

  /** Records everything that a node knows, after it has caught up. */
  async list(node: Node): Promise<void> {
    await this.#recorder.list(node.name, async () => {
      await eventually(() => this.catchUp(node));
      const { body } = await this.#repeat(node, 'GET', '/api/v1/ip/allocations');
      return (body as { vm_id: string; ip: string }[]).map(({ vm_id, ip }): Listing['held'][number] => [vm_id, ip]);
    });
  }

  /** The clock of a node, in milliseconds since 1970. */
  async clock(node: Node): Promise<number> {
    const { date = '' } = await this.#repeat(node, 'GET', '/api/v1/ip/nobody');
    return Date.parse(date);
  }

  close(): void {
    this.#http.close();
  }

  /** For what may take effect twice. A node closes an idle connection, perhaps just when the request is sent: then once more. */
  async #repeat(node: Node, method: string, path: string, payload?: object): Promise<HttpResponse> {
    try {
      return await this.#http.ask(node.url, method, path, payload);
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      return this.#http.ask(node.url, method, path, payload);
    }
  }

  #ask(
    node: Node,
    owner: string,
    verb: Verb,
    method: string,
    path: string,
    payload?: object,
    only?: string,
  ): Promise<Answer> {
    const call = async (): Promise<Answer> => {
      let code = 'no answer';
      try {
        const { status, body } = await this.#http.ask(node.url, method, path, payload);
        const fields = body as { code?: string; ip?: string };
        code = fields.code ?? 'ok';
        return meaning(status, code, fields.ip);
      } catch (error) {
        if (error instanceof NoResponse) return { outcome: 'unknown' };
        if (!(error instanceof NotSent)) throw error;
        code = 'not sent';
        return { outcome: 'refused' };
      } finally {
        this.tally.set(code, (this.tally.get(code) ?? 0) + 1);
      }
    };
    return this.#recorder.note(owner, verb, call, { only, where: node.name });
  }
}

function meaning(status: number, code: string, ip: string | undefined): Answer {
  if (status < 300) return { outcome: 'done', ip };
  if (code === 'allocation_not_found') return { outcome: 'done' };
  if (code === 'pool_exhausted') return { outcome: 'exhausted' };
  if (REFUSED.has(code)) return { outcome: 'refused' };
  // Also for store_unavailable: what was in flight to the database may have taken effect.
  if (status >= 500) return { outcome: 'unknown' };
  throw new Error(`no request here may get the response ${status} ${code}`);
}
