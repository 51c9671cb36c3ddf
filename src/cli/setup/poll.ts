import { sleep } from '../../base/timing/retry.ts';

const POLL_MS = 200;

/**
 * Repeats a check until it finds no obstacle, or the time is up.
 *
 * @returns the obstacle that the last check found, if any
 */
export async function poll<T>(limitMs: number, findObstacle: () => Promise<T | undefined>): Promise<T | undefined> {
  const end = Date.now() + limitMs;
  for (;;) {
    const obstacle = await findObstacle();
    if (obstacle === undefined || Date.now() > end) return obstacle;
    await sleep(POLL_MS);
  }
}
