import { amount } from './amount.ts';

/**
 * Changes several objects, one request at a time. It stops at the first error, undoes nothing, and says how many are done.
 *
 * @param sizeOf the number of objects that an item stands for
 */
export async function changeInTurn<T>(
  items: readonly T[],
  change: (item: T) => Promise<unknown>,
  sizeOf: (item: T) => number = () => 1,
): Promise<void> {
  const total = items.reduce((sum, item) => sum + sizeOf(item), 0);
  let done = 0;
  for (const item of items) {
    await change(item).catch((error: unknown) => {
      throw done === 0 ? error : withProgress(error, `Done so far: ${amount(done)} of ${amount(total)}`);
    });
    done += sizeOf(item);
  }
}

/** Adds a sentence to an error, which keeps its class. */
export function withProgress(error: unknown, progress: string): unknown {
  if (error instanceof Error) error.message = `${error.message.replace(/\.$/, '')}. ${progress}.`;
  return error;
}
