import type { HealthReport } from '../../api/schema.ts';
import { ApiError, type Client } from '../../client/client.ts';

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
