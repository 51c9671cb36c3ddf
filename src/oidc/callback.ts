/** Where the provider sends a browser back to. Apart from login.ts, so that the routes do not load openid-client. */
export const CALLBACK = '/login/callback';
