// The HEALTHCHECK of the container image. It asks the address or the Unix socket on which this container listens, whether a flag, a
// variable, or a file has set it.
//
// The check must be a single process. Docker kills only the first process of a check that is too slow, and Node, as process 1, reaps no
// orphans. Each child of a shell script would remain as a zombie, until the container reaches its limit on processes.
import { readdirSync } from 'node:fs';
import { get } from 'node:http';
import { environment, setIn } from '../../src/config/environment.ts';
import { serverOfProcesses } from '../../src/base/process/container.ts';

/** Less than the timeout in the Dockerfile. */
const LIMIT_MS = 2000;

async function isHealthy(): Promise<boolean> {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const server = serverOfProcesses(pids) ?? `http://127.0.0.1:${setIn(environment(), 'IPPOOL_PORT') ?? 8080}`;
  if (server.startsWith('unix:')) return isReady(get, 'http://localhost', server.slice('unix:'.length));
  // A server with TLS refuses the first request.
  return (await isReady(get, server)) || isReady((await import('node:https')).get, server.replace('http:', 'https:'));
}

function isReady(send: typeof get, url: string, socketPath?: string): Promise<boolean> {
  // The default agent may use a proxy from the environment. The certificate need not name this address, and nothing secret is sent.
  const options = { socketPath, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    send(`${url}/readyz`, options, ({ statusCode }) => resolve(statusCode === 200)).on('error', () => resolve(false));
  });
}

setTimeout(() => process.exit(1), LIMIT_MS);
void isHealthy().then((result) => process.exit(result ? 0 : 1));
