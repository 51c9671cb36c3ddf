/** The header with the key of the session cookie. `POST /login/token` responds with it, and the console sends it with every request. */
export const SESSION_KEY_HEADER = 'X-Session-Key';

/**
 * Puts the key at the start of a path's fragment. After single sign-on, it reaches the page this way, because a browser sends a fragment to
 * no server.
 */
export function withSessionKey(path: string, key: string): string {
  const [, page = '', fragment = ''] = /^([^#]*)#?(.*)$/.exec(path) ?? [];
  return `${page}#session_key=${key}&${fragment}`;
}

/** Splits the fragment that {@link withSessionKey} has made into the key and the former fragment. */
export function splitSessionKey(hash: string): { readonly key: string; readonly hash: string } | undefined {
  const [, key, fragment = ''] = /^#session_key=([\w-]+)&(.*)$/.exec(hash) ?? [];
  return key === undefined ? undefined : { key, hash: fragment && `#${fragment}` };
}
