import type { HealthReport } from '../../api/schema.ts';
import { ApiError, type Client } from '../../client/client.ts';

/** The client trusts that an answer matches its schema, so ask this before trusting another program's. */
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
