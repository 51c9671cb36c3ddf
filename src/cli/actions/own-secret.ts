import { mayHaveTakenEffect } from '../../client/errors.ts';
import type { Context } from '../command.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/**
 * Sends a request with a secret that this command has generated, so that a lost answer cannot take the secret with it. If no answer
 * arrives, or the user stops waiting for it, the secret is printed anyway: it may be the only one that still admits an admin.
 */
export async function withOwnSecret<T>(
  out: Context['out'],
  secret: string,
  send: (secret: string) => Promise<T>,
): Promise<T> {
  const print = () => {
    out.warn('If the change was made, this is the new secret. Keep it until you know');
    return out.isJson ? out.json({ secret }) : out.line(secret);
  };
  const interrupt = (signal: NodeJS.Signals) => void print().finally(() => process.kill(process.pid, signal));

  for (const signal of SIGNALS) process.once(signal, interrupt);
  try {
    return await send(secret);
  } catch (error) {
    if (mayHaveTakenEffect(error)) await print();
    throw error;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}
