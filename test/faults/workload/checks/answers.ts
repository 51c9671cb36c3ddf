import type { Failure } from '../failure.ts';
import { type Exchange, isSuccess } from '../history.ts';
import { type Json, type Node, secretOf } from '../node.ts';

/** No response, and no line of a bulk or an import, reports an internal error. */
export function checkAnswers(exchanges: readonly Exchange[]): Failure[] {
  const failed = exchanges.filter((each) => isInternalError(each) && !isCutOff(each, exchanges));
  return failed.map(({ id, method, url }) => ({
    kind: '500',
    problem: `${method} ${url} reported an internal error`,
    requests: [id],
  }));
}

/** The service disconnects a caller whose token ends while the response is streaming. A rotated token ends after its grace period. */
function isCutOff({ brokeOff, headers, sent, answered }: Exchange, all: readonly Exchange[]): boolean {
  const endsToken = (other: Exchange) => {
    const [, name, rotation] = /^\/api\/v1\/tokens\/([^/]+)(\/rotate)?$/.exec(other.url) ?? [];
    if (!name || headers?.authorization !== `Bearer ${secretOf(name)}` || !isSuccess(other)) return false;
    return other.sent < answered && (rotation !== undefined || (other.method === 'DELETE' && other.answered > sent));
  };
  return brokeOff === true && all.some(endsToken);
}

function isInternalError({ status, body }: Exchange): boolean {
  const lines: Json[] = [body?.results, body?.refused].filter(Array.isArray).flat();
  return status === 500 || lines.some((line) => line.status === 500 || line.code === 'internal');
}

/** The clients drain networks that are in use, and import addresses into reserved ones. Both are allowed, and /verify points them out. */
function isExpected({ kind }: Json): boolean {
  return kind === 'allocation_in_inactive_network';
}

/** The service's own check finds no conflict. */
export async function checkVerify(node: Node): Promise<Failure[]> {
  const { status, body } = await node.send({ method: 'GET', url: '/api/v1/verify' });
  if (status !== 200) return [{ kind: 'verify', problem: `/verify responded with ${status}` }];
  return body.conflicts
    .filter((conflict: Json) => !isExpected(conflict))
    .map(({ kind, problem }: Json) => ({ kind: 'verify', problem: `${kind}: ${problem}` }));
}

/** The gate has refused no commit. No client sees that if the commit came from a background job, or if a bulk tried again. */
export async function checkGate(node: Node): Promise<Failure[]> {
  const { body } = await node.send({ method: 'GET', url: '/metrics' });
  const count = /^ippool_store_contradictions_total (\d+)$/m.exec(body)?.[1];
  if (count === undefined) throw new Error('/metrics does not count contradictions');
  return count === '0' ? [] : [{ kind: '500', problem: `the gate refused ${count} commits; --trace shows its log` }];
}
