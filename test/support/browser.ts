import { SESSION_KEY_HEADER, splitSessionKey } from '../../src/api/values/session-key.ts';

interface Form {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | URLSearchParams;
}

/** A browser without scripts: it keeps cookies, follows redirects, and sends forms. Like the console, it also sends a session's key. */
export class Browser {
  readonly #cookies = new Map<string, Map<string, string>>();
  url = '';
  /** The key from the latest single sign-on. */
  sessionKey = '';
  /** A path that it does not open. */
  avoids: string | undefined;

  cookiesOf(url: string): Map<string, string> {
    const { host } = new URL(url);
    const cookies = this.#cookies.get(host) ?? new Map<string, string>();
    this.#cookies.set(host, cookies);
    return cookies;
  }

  async open(url: string, init: Form = {}): Promise<Response> {
    for (let next = url, options = init; ; options = {}) {
      this.url = next;
      const cookies = this.cookiesOf(next);
      const Cookie = [...cookies].map(([name, value]) => `${name}=${value}`).join('; ');
      const headers = { [SESSION_KEY_HEADER]: this.sessionKey, ...options.headers, Cookie };
      const response = await fetch(next, { ...options, redirect: 'manual', headers });
      for (const text of response.headers.getSetCookie()) {
        const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(text) ?? [];
        if (value === '' || /Max-Age=0/i.test(text)) cookies.delete(name);
        else cookies.set(name, value);
      }
      const location = response.headers.get('Location');
      if (response.status >= 400 || location === null) return response;
      const target = new URL(location, next);
      const signedOn = splitSessionKey(target.hash);
      if (signedOn) {
        this.sessionKey = signedOn.key;
        target.hash = signedOn.hash;
      }
      next = target.href;
      if (this.avoids !== undefined && next.includes(this.avoids)) {
        this.url = next;
        return response;
      }
    }
  }

  /** Sends the form on the page that is open. */
  async submit(page: Response, fields: Record<string, string>): Promise<Response> {
    const html = await page.text();
    const [, action = ''] = /action="([^"]+)"/.exec(html) ?? [];
    const [, prompt = ''] = /name="prompt" value="([^"]+)"/.exec(html) ?? [];
    return this.open(new URL(action, this.url).href, {
      method: 'POST',
      body: new URLSearchParams({ prompt, ...fields }),
    });
  }
}

/** Signs somebody in with the provider of test/support/oidc.ts. @param next path to open afterwards */
export async function signInAt(url: string, account: string, next = '/login/session', browser = new Browser()) {
  const page = await browser.open(`${url}/login?next=${encodeURIComponent(next)}`);
  const consent = await browser.submit(page, { login: account, password: 'any' });
  return { browser, response: await browser.submit(consent, {}) };
}
