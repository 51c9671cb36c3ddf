// https://learn.microsoft.com/azure/azure-resource-manager/management/async-operations
import * as Type from 'typebox';
import { sleep } from '../../../../base/timing/retry.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { withShape } from '../shape.ts';
import type { ProviderCall } from '../writer.ts';
import { type AzureApi, REQUEST_ID } from './api.ts';

const Text = Type.Optional(Type.String());
const Operation = Type.Object({
  status: Type.String(),
  error: Type.Optional(Type.Object({ code: Text, message: Text })),
});

/** The interval for polling an operation, unless Azure sends `Retry-After`. */
const PAUSE_SECONDS = 2;
const MAX_PAUSE_SECONDS = 30;
const MAX_MESSAGE_LENGTH = 300;

/** Builds a call that sends a change once and then waits for its asynchronous operation, because only the operation reports errors. */
export function azureCallOf(
  api: AzureApi,
  operation: string,
  path: string,
  request: { method: string; body?: object },
): ProviderCall {
  return {
    operation,
    async send(_, signal) {
      const { headers } = await api.send(path, { ...request, signal });
      const requestId = headers[REQUEST_ID] as string | undefined;
      const link = headers['azure-asyncoperation'] as string | undefined;
      // Azure has accepted the change, so it may have had an effect: even one that fails can leave a subnet behind.
      const doubt = (reason: string) => new ProviderError('transient', `${operation} ${reason}`, undefined, requestId);
      if (link === undefined) return { requestId };
      const { status, error } = await waitFor(api, link, signal).catch((thrown: unknown) => {
        throw thrown instanceof ProviderError ? doubt(`has an unknown outcome: ${thrown.message}`) : thrown;
      });
      if (status === 'Succeeded') return { requestId };
      throw doubt(`failed: ${error?.code ?? status}: ${(error?.message ?? '').slice(0, MAX_MESSAGE_LENGTH)}`);
    },
  };
}

async function waitFor(api: AzureApi, link: string, signal: AbortSignal) {
  for (;;) {
    const { headers, body } = await api.send(link, { signal });
    const operation = withShape(Operation, body, 'Azure');
    if (['Succeeded', 'Failed', 'Canceled'].includes(operation.status)) return operation;
    const seconds = Number(/^\d+$/.exec(headers['retry-after'] ?? '')?.[0] ?? PAUSE_SECONDS);
    await sleep(Math.min(seconds, MAX_PAUSE_SECONDS) * 1000, signal);
  }
}
