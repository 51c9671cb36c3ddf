/** The path to which the provider redirects a browser. It is separate from login.ts, so that the routes do not load openid-client. */
export const CALLBACK = '/login/callback';
