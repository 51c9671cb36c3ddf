import { once } from 'node:events';
import { connect } from 'node:net';
import type { HealthReport } from '../../api/schema.ts';
import { ApiError, Client } from '../../client/client.ts';
import { withoutBrackets } from '../../base/net/host-name.ts';

const CONNECT_MS = 3000;

/** Whether a health response comes from ippool. The client does not validate responses, so check this if another program may answer. */
export function isOurHealth(answer: unknown): boolean {
  return (answer as Partial<HealthReport> | null | undefined)?.service === 'ipam';
}

/** Whether the server answers, but not as ippool does. */
export async function isOtherProgram(client: Client): Promise<boolean> {
  try {
    return !isOurHealth(await client.health());
  } catch (error) {
    return error instanceof ApiError && error.status === 404;
  }
}

/** Whether something listens at a URL, and is not known to be another program. No token is sent. */
export async function mayBeService(server: string): Promise<boolean> {
  return (await acceptsConnections(server)) && !(await isOtherProgram(new Client({ server, timeout: CONNECT_MS })));
}

/** Whether anything listens at a URL or at `unix:PATH`. Nothing is sent. */
export async function acceptsConnections(server: string): Promise<boolean> {
  if (!URL.canParse(server)) return false;
  const { protocol, hostname, port } = new URL(server);
  const socket =
    protocol === 'unix:'
      ? connect(server.slice(protocol.length))
      : connect(Number(port || (protocol === 'https:' ? 443 : 80)), withoutBrackets(hostname));
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
