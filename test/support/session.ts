import { SESSION_KEY_HEADER } from '../../src/api/values/session-key.ts';
import { newSession } from '../../src/server/http/session.ts';

/** The headers that the console sends after a sign-in with this token or ID token. */
export function sessionHeaders(credential: string): Record<string, string> {
  const { cookie, key } = newSession('localhost', credential, 60);
  return { Cookie: cookie.split(';')[0], [SESSION_KEY_HEADER]: key };
}
