import type { BenchServer } from '../servers.ts';
import { Wire } from '../wire.ts';

const CONNECTIONS = 64;
const TIMEOUT_MS = 60_000;

/** Sends each body in a request of its own, on 64 connections. @throws Error unless each gets 201 */
export async function postEach({ url }: BenchServer, path: string, bodies: readonly object[]): Promise<void> {
  const waiting = bodies.values();
  const send = async (): Promise<void> => {
    const wire = await Wire.open(new URL(url), TIMEOUT_MS);
    try {
      for (const body of waiting) {
        const { status, text } = await wire.ask('POST', path, body);
        if (status !== 201) throw new Error(`expected status 201, but received ${status}: ${text}`);
      }
    } finally {
      wire.close();
    }
  };
  await Promise.all(Array.from({ length: Math.min(CONNECTIONS, bodies.length) }, send));
}
