import { Redis } from 'ioredis';

const CONNECT_MS = 1000;
const RECONNECT_MS = 1000;

/** Waits at most a second for the connection. The client keeps trying after that, and its commands fail meanwhile. */
export async function connectRedis(url: string, timeoutMs: number): Promise<Redis> {
  const client = new Redis(url, {
    commandTimeout: timeoutMs,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => RECONNECT_MS,
  });
  client.on('error', () => undefined); // each request gets its own error
  await new Promise<void>((resolve) => {
    const timeout = setTimeout(resolve, CONNECT_MS);
    client.once('ready', () => {
      clearTimeout(timeout);
      resolve();
    });
  });
  return client;
}
