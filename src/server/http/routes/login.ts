import Router from '@koa/router';
import type { Context } from 'koa';
import { tryParseJson } from '../../../base/try-parse-json.ts';
import { withSessionKey } from '../../../api/values/session-key.ts';
import { PoolError } from '../../../base/errors.ts';
import { CALLBACK } from '../../oidc/callback.ts';
import type { OidcLogin, SignInAttempt } from '../../oidc/login.ts';
import type { Authenticator } from '../../oidc/authenticator.ts';
import type { Tokens } from '../../../core/tokens.ts';
import { pathPrefixOf } from '../prefix.ts';
import { attemptName, attemptNames, cookieOf, cookieText, newSession } from '../session.ts';
import { showSignInRefusal } from '../sign-in-refusal.ts';

const ATTEMPT_S = 600;
/** Limits the cookies of pending sign-ins. A page of another site can start any number, and requests with too many cookies are refused. */
const MAX_ATTEMPTS = 4;

/** The dependencies of the sign-in pages. */
export interface BrowserLogin {
  readonly login: Pick<OidcLogin, 'begin' | 'finish' | 'end'>;
  readonly authenticator: Pick<Authenticator, 'bySession' | 'session'>;
  readonly tokens: Pick<Tokens, 'signOut'>;
}

/** Creates the routes that sign users in with the OIDC provider. They are for browsers, and are not part of the API. */
export function loginRouter({ login, authenticator }: BrowserLogin): Router {
  const router = new Router({ sensitive: true });

  router.get('/login', showSignInRefusal, async (ctx) => {
    const { location, attempt } = await login.begin(pathIn(ctx, ctx.query.next));
    const text = Buffer.from(JSON.stringify(attempt)).toString('base64url');
    const others = attemptNames(ctx.req);
    const deleted = others.length < MAX_ATTEMPTS ? [] : others.map((name) => cookieText(name, '', 0));
    redirect(ctx, location, ...deleted, cookieText(attemptName(attempt.state), text, ATTEMPT_S));
  });

  router.get(CALLBACK, showSignInRefusal, async (ctx) => {
    const name = attemptName(String(ctx.query.state));
    const attempt = attemptIn(cookieOf(ctx.req, name));
    if (!attempt) {
      throw new PoolError('unauthorized', 'The sign-in expired or was started in another browser: try again');
    }
    const { idToken, seconds } = await login.finish(ctx.querystring, attempt);
    await authenticator.bySession(idToken); // refuses a user without a role before a session is created

    // The key is made only now, because other ports can read and replace the cookie of the attempt.
    const { cookie, key } = newSession(ctx.get('Host'), idToken, seconds);
    redirect(ctx, withSessionKey(pathIn(ctx, attempt.next), key), cookie, cookieText(name, '', 0));
  });

  return router;
}

function redirect(ctx: Context, location: string, ...cookies: string[]): void {
  ctx.set('Cache-Control', 'no-store');
  ctx.set('Set-Cookie', cookies);
  ctx.redirect(location);
}

/**
 * Returns `text` if it is a path on this service and short enough for a cookie, or else the root path. Browsers treat `//host` and `/\host`
 * as other hosts.
 */
function pathIn(ctx: Context, text: unknown): string {
  return typeof text === 'string' && /^\/(?![/\\])[\x21-\x7e]{0,255}$/.test(text) ? text : `${pathPrefixOf(ctx)}/`;
}

function attemptIn(text = ''): SignInAttempt | undefined {
  return tryParseJson(Buffer.from(text, 'base64url').toString()) as SignInAttempt | undefined;
}
