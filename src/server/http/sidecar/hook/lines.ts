/*
 * A hook parses no JSON. Its answer begins with `ippool ok`, `more`, `refused`, or `retry SECONDS`, and has one order on each further line:
 *
 *     save NAME CONTENT, delete NAME, note TEXT    change its files
 *     send NAME                                    asks for a file's content
 *     elsewhere VM_ID                              lets the hook delete the files of a VM that it has stopped
 *     offered, released, arriving                  say how far the request has come
 *     set NAME='VALUE', say TEXT                   go to the standard output
 *     warn TEXT, fail TEXT                         go to the standard error
 *
 * `more` asks for another request, with the files that `send` names. In the answer to a release, it means that markers must stay.
 * The hook ignores an order that it does not know.
 */
import type { Context, Middleware, Next } from 'koa';
import type { ErrorBody } from '../../../../api/schema.ts';
import type { HookOrders } from '../../../../core/hook/call.ts';
import type { Views } from '../../views/view.ts';

const PREFIX = '/api/v1/hook/';
const TEXT_TYPE = 'text/plain; charset=utf-8';
const TEMPORARY: ReadonlySet<number> = new Set([408, 429, 500, 502, 503, 504]);

/** Responds with orders. A refusal is thrown, so that it is logged and counted like any other; {@link hookLines} still sends the orders. */
export function respondOrders(ctx: Context, view: Views, orders: HookOrders, variables: readonly string[] = []): void {
  ctx.state.hookLines = orderLinesOf(view, orders, variables);
  ctx.state.hookVerdict = (orders.wanted ?? orders.isDeferred) ? 'more' : 'ok';
  if (orders.refusal) throw orders.refusal;
  ctx.status = 200;
}

export function orderLinesOf(view: Views, orders: HookOrders, variables: readonly string[] = []): string[] {
  const { saves = [], deletes = [], wanted = [], elsewhere = [], note, warnings = [], sayings = [], failure } = orders;
  const lines = [
    ...saves.map(({ name, content }) => {
      const text =
        typeof content === 'string' ? content : JSON.stringify({ results: [{ allocation: view.allocation(content) }] });
      return `save ${name} ${text}`;
    }),
    ...deletes.map((name) => `delete ${name}`),
    ...wanted.map((name) => `send ${name}`),
    ...elsewhere.map((vmId) => `elsewhere ${vmId}`),
    ...variables.map((variable) => `set ${variable}`),
    ...sayings.map((text) => orderOf('say', text)),
    ...warnings.map((text) => orderOf('warn', text)),
  ];
  if (note !== undefined) lines.push(`note ${note}`);
  if (orders.isOffered) lines.push('offered');
  if (orders.isReleased) lines.push('released');
  if (orders.isArriving) lines.push('arriving');
  if (failure !== undefined) lines.push(orderOf('fail', failure));
  return lines;
}

/**
 * Writes the answer to a hook, with the warnings that other middleware has added. It runs outside the error handler, and turns an error into
 * lines too if the client accepts only those.
 */
export const hookLines: Middleware = (ctx, next) => (ctx.req.url?.startsWith(PREFIX) ? answer(ctx, next) : next());

async function answer(ctx: Context, next: Next): Promise<void> {
  await next();
  const { hookLines: orders = [], hookVerdict } = ctx.state as { hookLines?: string[]; hookVerdict?: string };
  const hasFailed = ctx.status >= 400;
  if (hasFailed ? ctx.get('Accept') !== 'text/plain' : hookVerdict === undefined) return;

  // A warning of an allocation may be in a header too.
  const warnings = takeWarnings(ctx).filter((line) => !orders.includes(line));
  const lines = [`ippool ${hasFailed ? verdictOf(ctx) : hookVerdict}`, ...orders, ...warnings];
  if (hasFailed) lines.push(orderOf('fail', (JSON.parse(ctx.body as string) as ErrorBody).error));
  ctx.set('Content-Type', TEXT_TYPE);
  ctx.body = `${lines.join('\n')}\n`;
}

/** Without a number, the hook chooses the pause. */
function verdictOf({ status, res }: Context): string {
  return TEMPORARY.has(status) ? `retry ${Number(res.getHeader('Retry-After') ?? 0)}` : 'refused';
}

/** Removes the headers, because a proxy may refuse a response with long ones. */
function takeWarnings({ res }: Context): string[] {
  const headers = [res.getHeader('Warning') ?? []].flat().map(String);
  res.removeHeader('Warning');
  return headers.map((header) => orderOf('warn', header.replace(/^[^"]*"(.*)"$/, '$1').replaceAll(/\\(.)/g, '$1')));
}

/** A text must neither begin another order nor affect a terminal. */
function orderOf(verb: string, text: string): string {
  return `${verb} ${text.replaceAll(/\p{Cc}/gu, ' ')}`;
}
