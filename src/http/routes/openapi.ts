import type { SERVICE_OPERATIONS } from '../../api/operations/service.ts';
import { TimeSlicer } from '../../time-slicer.ts';
import type { Handlers } from '../endpoints.ts';
import { prefixOf } from '../prefix.ts';
import { respondLarge } from '../respond.ts';

/** The handler of the OpenAPI document. */
export function openApiHandlers(version: string): Handlers<Pick<typeof SERVICE_OPERATIONS, '/api/v1/openapi.json'>> {
  return {
    'GET /api/v1/openapi.json': async (ctx) => {
      const { describeApi } = await import('../../api/openapi.ts'); // large, and rarely requested
      await respondLarge(ctx, 200, await new TimeSlicer().run(describeApi(version, prefixOf(ctx) || '/')));
    },
  };
}
