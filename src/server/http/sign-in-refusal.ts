import type { Context, Next } from 'koa';
import { PoolError } from '../../base/errors.ts';
import { STATUS } from './errors.ts';

const POLICY = "default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/** Shows a failed single sign-on as a page. The browser has left the console at that point, and would otherwise show the error's JSON. */
export async function showSignInRefusal(ctx: Context, next: Next): Promise<void> {
  try {
    await next();
  } catch (error) {
    if (!(error instanceof PoolError) || error.code === 'internal' || !ctx.get('Accept').includes('text/html')) {
      throw error;
    }

    ctx.status = STATUS[error.code];
    ctx.set({ 'Cache-Control': 'no-store', 'Content-Security-Policy': POLICY });
    ctx.type = 'html';
    // The links are relative, because a proxy may not pass on its path prefix.
    ctx.body = pageOf(error, ctx.path.replace(/\/$/, '') === '/login' ? './' : '../');
  }
}

function pageOf({ code, message }: PoolError, root: string): string {
  const reason = message.replaceAll(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`);
  const advice =
    code === 'forbidden' ? '<p>Ask an admin of ippool for access, and then sign in again. Or use a token.</p>' : '';
  return `<!doctype html>
<html lang="en">
  <meta charset="utf-8" />
  <meta name="viewport" content="width=device-width, initial-scale=1" />
  <meta name="color-scheme" content="light dark" />
  <title>ippool</title>
  <link rel="stylesheet" href="${root}console.css" />
  <main class="login">
    <h1>You are not signed in</h1>
    <p class="problem" role="alert">${reason}</p>
    ${advice}
    <a class="button primary" href="${root}">Back to the sign-in page</a>
  </main>
</html>
`;
}
