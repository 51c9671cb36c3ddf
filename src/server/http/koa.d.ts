// Narrows Koa's types to the requests that ippool receives.
import type { IncomingMessage, ServerResponse } from 'node:http';

declare module 'koa' {
  /** Koa also supports HTTP/2, but ippool serves only HTTP/1. */
  interface DefaultContext {
    req: IncomingMessage;
    res: ServerResponse;
  }
}

declare module 'koa/lib/types' {
  /** Koa types an unknown header as a string or an array. Node.js makes an array only of Set-Cookie, and joins other repeated headers. */
  interface RequestHeaders {
    [name: `cni-${string}` | `x-${string}`]: string | undefined;
    'last-event-id'?: string;
  }
}
