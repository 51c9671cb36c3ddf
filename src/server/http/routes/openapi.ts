import type { SERVICE_OPERATIONS } from '../../../api/operations/service.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Handlers } from '../endpoints.ts';
import { pathPrefixOf } from '../prefix.ts';
import { respondJson, respondLarge } from '../respond.ts';

type OpenApiEndpoints = Pick<typeof SERVICE_OPERATIONS, '/api/v1/openapi.json' | '/api/v1/openapi-hook.json'>;

/** The handlers of the OpenAPI documents. */
export function openApiHandlers(version: string): Handlers<OpenApiEndpoints> {
  return {
    'GET /api/v1/openapi.json': async (ctx) => {
      const { describeApi } = await import('../../../api/openapi/openapi.ts'); // large, and rarely requested
      await respondLarge(ctx, 200, await new TimeSlicer().run(describeApi(version, pathPrefixOf(ctx) || '/')));
    },
    'GET /api/v1/openapi-hook.json': async (ctx) => {
      const { hookDocument } = await import('../../../api/openapi/openapi-hook.ts');
      respondJson(ctx, 200, hookDocument(version, pathPrefixOf(ctx) || '/'));
    },
  };
}
