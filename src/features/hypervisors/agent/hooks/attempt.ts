import { ApiError } from '../../../../client/client.ts';
import type { Records } from '../records.ts';
import { refusesStart } from '../refusals.ts';
import type { Served } from '../starts.ts';

/**
 * Serves a start, but first records the attempt (see ../attempts.ts). A guest may be gone before the agent learns the service's answer, and
 * the agent must still release any addresses that the service has allocated to it.
 */
export async function asAttempt(records: Records, id: string, serve: () => Promise<Served>): Promise<Served> {
  await records.beginAttempt(id);
  try {
    const served = await serve();
    if (!served.isCached) await records.endAttempt(id);
    return served;
  } catch (error) {
    if (error instanceof ApiError && refusesStart(error)) await records.endAttempt(id);
    throw error;
  }
}
