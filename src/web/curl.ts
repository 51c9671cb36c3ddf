import { useContext } from 'preact/hooks';
import { shellQuoted } from '../base/shell-quote.ts';
import { consoleUrlOf } from './root.ts';
import { StoreContext } from './store.ts';

export interface CurlCall {
  readonly method?: string;
  readonly path: string;
  readonly body?: object | undefined;
}

/**
 * Returns a function that formats a call of the API as a curl command for this service. The command takes its token and certificates from
 * the same variables as `ippool`, so it contains no secret.
 */
export function useCurl(): (call: CurlCall) => string {
  const session = useContext(StoreContext)?.session;
  return ({ method = 'GET', path, body }) =>
    [
      'curl',
      session?.has_private_ca && '--cacert "$IPPOOL_CACERT"',
      session?.needs_client_certificate && '--cert "$IPPOOL_CERT" --key "$IPPOOL_KEY"',
      method !== (body ? 'POST' : 'GET') && `-X ${method}`,
      session?.has_session && '-H "Authorization: Bearer $IPPOOL_TOKEN"',
      body && `-H 'Content-Type: application/json' -d ${shellQuoted(JSON.stringify(body))}`,
      shellQuoted(consoleUrlOf(path)),
    ]
      .filter(Boolean)
      .join(' ');
}
