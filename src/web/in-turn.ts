import { amount } from './amount.ts';

/** Changes several objects, one request at a time. It stops at the first error, undoes nothing, and says how many are done. */
export async function changeInTurn<T>(items: readonly T[], change: (item: T) => Promise<unknown>): Promise<void> {
  for (const [done, item] of items.entries()) {
    await change(item).catch((error: unknown) => {
      throw done === 0 ? error : withProgress(error, `Done so far: ${amount(done)} of ${amount(items.length)}`);
    });
  }
}

/** Adds a sentence to an error, which keeps its class. */
export function withProgress(error: unknown, progress: string): unknown {
  if (error instanceof Error) error.message = `${error.message.replace(/\.$/, '')}. ${progress}.`;
  return error;
}
