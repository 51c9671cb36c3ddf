import type { Answer, Call, Node } from './node.ts';
import type { Request, Told } from './operations/operation.ts';

/** A request and its response. */
export interface Exchange extends Call, Answer, Pick<Request, 'onlyOf'> {
  /** Its X-Request-Id, which the events that it causes carry. */
  readonly id: string;
  /** Undefined for a request that is not one of the operations. */
  readonly route: string | undefined;
  /** When it was sent and answered, by a counter that all clients share. */
  readonly sent: number;
  readonly answered: number;
  readonly requestBody: object | undefined;
  readonly granted: readonly Told[];
  readonly released: readonly Told[];
}

export const isSuccess = ({ status }: Answer): boolean => status < 300;

/** Everything that the clients sent and were told, in the order of the responses. */
export class History {
  readonly exchanges: Exchange[] = [];
  #counter = 0;

  async send(node: Node, call: Call, route?: string, request: Request = {}): Promise<Exchange> {
    const sent = ++this.#counter;
    const id = `r${sent}`;
    const answer = await node.send({ ...call, headers: { ...call.headers, 'x-request-id': id } });
    const told = (read: Request['granted']) => (isSuccess(answer) ? (read?.(answer.body) ?? []) : []);
    const exchange = {
      ...call,
      ...answer,
      id,
      route,
      sent,
      answered: ++this.#counter,
      requestBody: call.body,
      onlyOf: request.onlyOf,
      granted: told(request.granted),
      released: told(request.released),
    };
    this.exchanges.push(exchange);
    return exchange;
  }
}
