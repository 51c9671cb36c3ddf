// What a service says over HTTP about its rank, and after it has stepped down.
import type { KeyObject } from 'node:crypto';
import type { Liveness } from '../../api/schema.ts';
import { RANK_HEADER } from '../../api/values/succession.ts';
import { PoolError } from '../../base/errors.ts';
import { RequestIds } from '../http/request-id.ts';
import { JSON_TYPE } from '../http/respond.ts';
import { createRefuser, type RequestHandler, sendJson } from '../http/send.ts';
import type { Successor } from './file.ts';
import { CHALLENGE_HEADER, PROOF_HEADER, prove, type SuccessionStatement } from './proof.ts';
import { replacedError } from './watch.ts';

/** Adds the service's rank to every response of a handler, and its proof to a liveness probe that asks for it. */
export function announcing(
  handler: RequestHandler,
  statementOf: () => SuccessionStatement,
  key: KeyObject,
): RequestHandler {
  return (request, response) => {
    const statement = statementOf();
    if (statement.rank > 0) response.setHeader(RANK_HEADER, statement.rank);
    const proof = request.url === '/livez' && prove(statement, request.headers[CHALLENGE_HEADER], key);
    if (proof) response.setHeader(PROOF_HEADER, proof);
    return handler(request, response);
  };
}

/** Returns a handler that refuses every request except the liveness probe. That probe succeeds, because a restart would not help. */
export function refuseAll(successorOf: () => Successor | undefined): RequestHandler {
  const refuse = createRefuser(new RequestIds());
  return (request, response) => {
    if (request.url === '/livez') {
      sendJson(response, 200, { 'Content-Type': JSON_TYPE }, { status: 'alive' } satisfies Liveness);
      return;
    }
    const successor = successorOf();
    refuse(
      request,
      response,
      successor ? replacedError(successor) : new PoolError('loading', 'Still loading: retry in a moment'),
    );
  };
}
