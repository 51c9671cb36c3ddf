// @ts-check
// A server of only koa, @koa/router, and koa-bodyparser, which stores nothing.
import Router from '@koa/router';
import Koa from 'koa';
import bodyParser from 'koa-bodyparser';

const router = new Router().post('/api/v1/allocations', (ctx) => {
  const { network, vm_id } = /** @type {{ network: string, vm_id: string }} */ (ctx.request.body);
  ctx.status = 201;
  ctx.body = { network, vm_id, ip: '172.16.0.2' };
});
const app = new Koa().use(bodyParser()).use(router.routes());
const server = app.listen(0, '127.0.0.1', () => {
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  process.stdout.write(`${JSON.stringify({ msg: 'ready on', url: `http://127.0.0.1:${port}` })}\n`);
});
// On a busy machine, a connection may be idle for seconds while ippool finishes its slice.
server.keepAliveTimeout = 0;
