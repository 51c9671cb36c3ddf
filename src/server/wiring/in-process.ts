import inject, { type DispatchFunc } from 'light-my-request';
import type { Fetch } from '../../client/client.ts';
import { toResponse } from '../../client/node-fetch.ts';

/** A fetch that passes its requests to an application in this process: no port, no socket. */
export function fetchOf(handle: DispatchFunc): Fetch {
  return async (url, { method, headers, body }) => {
    const { pathname, search } = new URL(url);
    const response = await inject(handle, {
      method: method as 'GET',
      url: `${pathname}${search}`,
      headers,
      ...(body === undefined ? {} : { payload: body }),
      payloadAsStream: true,
    });
    const stream = response.stream();
    stream.once('close', () => response.raw.res.destroy()); // the body was read to its end, or abandoned
    return toResponse(response, stream);
  };
}
