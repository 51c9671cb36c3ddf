import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import inject from 'light-my-request';
import { openFolder } from '../../../../src/server/wiring/compose.ts';
import { startEtcd } from '../../../support/programs/etcd.ts';
import { startServer } from '../../../support/server.ts';
import type { Api } from './api.ts';

const fatal = (error: Error) => assert.fail(error);

/** The service over a data folder, in this process. */
export async function onJournal(): Promise<Api> {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-vrfs-'));
  let running = await openFolder(dir, fatal);
  return {
    send: async (method, path, body) => {
      const options = { method: method as 'GET', url: `/api/v1${path}`, ...(body ? { payload: body } : {}) };
      const { statusCode, payload } = await inject(running.handle, options);
      return { status: statusCode, body: parse(payload) };
    },
    restart: async () => {
      await running.close();
      running = await openFolder(dir, fatal);
    },
    close: async () => {
      await running.close();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/** Two nodes on one etcd. Requests alternate between them, and each sees what the other has done. */
export async function onEtcd(): Promise<Api> {
  const etcd = await startEtcd({ flags: ['--unsafe-no-fsync'] }); // nothing here cuts the power
  const start = (node: number) =>
    startServer({ args: ['--etcd', etcd.endpoints.join(','), '--node-id', `node-${node}`] });
  const nodes = await Promise.all([start(0), start(1)]);
  const agent = new Agent({ keepAlive: true });
  let turn = 0;
  let revision = 0;
  return {
    send: async (method, path, body) => {
      const { url } = nodes[turn++ % 2] ?? assert.fail();
      // A read catches up by itself. The model also needs each change to be decided on the newest state.
      const response = await send(agent, method, `${url}/api/v1${path}`, method === 'GET' ? 0 : revision, body);
      revision = Math.max(revision, response.revision);
      return response;
    },
    restart: async () => {
      const index = turn % 2;
      await nodes[index]?.stop();
      nodes[index] = await start(index);
    },
    close: async () => {
      agent.destroy();
      await Promise.all(nodes.map((node) => node.stop()));
      await etcd.stop();
    },
  };
}

interface Response {
  readonly status: number;
  readonly body: unknown;
  readonly revision: number;
}

/** @param revision that the node must have reached before it responds */
function send(agent: Agent, method: string, url: string, revision: number, body?: object): Promise<Response> {
  const text = body && JSON.stringify(body);
  const headers = {
    'X-Ippool-Revision': String(revision),
    ...(text === undefined ? {} : { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(text) }),
  };
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, agent, headers }, (response) => {
      let received = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (received += chunk));
      response.on('error', reject);
      response.on('end', () => {
        const reached = Number(response.headers['x-ippool-revision'] ?? 0);
        resolve({ status: response.statusCode ?? 0, body: parse(received), revision: reached });
      });
    });
    sent.on('error', (error: NodeJS.ErrnoException) => {
      // The server closes idle connections; it has not read this request.
      if (sent.reusedSocket && error.code === 'ECONNRESET') resolve(send(agent, method, url, revision, body));
      else reject(error);
    });
    sent.end(text);
  });
}

function parse(text: string): unknown {
  return text === '' ? undefined : JSON.parse(text);
}
