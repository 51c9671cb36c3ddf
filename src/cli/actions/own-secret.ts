import { mayHaveTakenEffect } from '../../client/errors.ts';
import type { Context } from '../command.ts';

/**
 * Sends a request with a secret that this command has generated, so that a lost answer cannot take the secret with it. If no answer
 * arrives, the secret is printed anyway: it may be the only one that still admits an admin.
 */
export async function withOwnSecret<T>(
  out: Context['out'],
  secret: string,
  send: (secret: string) => Promise<T>,
): Promise<T> {
  try {
    return await send(secret);
  } catch (error) {
    if (!mayHaveTakenEffect(error)) throw error;
    out.warn('If the change was made, this is the new secret. Keep it until you know');
    await (out.isJson ? out.json({ secret }) : out.line(secret));
    throw error;
  }
}
