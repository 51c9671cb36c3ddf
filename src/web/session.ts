import { urlOf } from './root.ts';

/** The response to GET /login/session. */
export interface Session {
  /** Null: nobody is signed in, and the service requires it. */
  readonly actor: string | null;
  readonly role: string | null;
  /** A person who has the role `approver` besides that one. */
  readonly is_approver?: true;
  /** Null: the service requires no one to sign in. */
  readonly csrf_token: string | null;
  /** Whether people can sign in with the provider of the site. */
  readonly has_provider: boolean;
  readonly is_demo?: true;
  /** The site reads a cloud or a hypervisor. */
  readonly has_clouds?: true;
  /** A proposal waits for approval. */
  readonly has_proposals?: true;
}

/** Whether two responses are about the same session, whatever has changed in the site between them. */
export function isSameSession(a: Session, b: Session): boolean {
  return (['actor', 'role', 'is_approver', 'csrf_token'] as const).every((name) => a[name] === b[name]);
}

/** A response in which the service says what is wrong. */
async function checked(response: Response): Promise<Response> {
  if (response.ok) return response;
  const { error } = (await response.json()) as { readonly error: string };
  throw new Error(error);
}

export async function loadSession(): Promise<Session> {
  const response = await checked(await fetch(urlOf('/login/session')));
  return (await response.json()) as Session;
}

/** Exchanges a token for a cookie that no script can read. */
export async function signIn(token: string): Promise<void> {
  await checked(await fetch(urlOf('/login/token'), { method: 'POST', headers: { Authorization: `Bearer ${token}` } }));
}

/** Ends the session here, and with the provider if there is one. */
export async function signOut({ csrf_token }: Session): Promise<void> {
  const headers = { 'X-CSRF-Token': csrf_token ?? '' };
  const response = await checked(await fetch(urlOf('/logout'), { method: 'POST', headers }));
  const { location: next } = (await response.json()) as { readonly location: string };
  // The service does not know its own path behind a proxy that does not name it.
  location.assign(next.startsWith('/') ? urlOf('/') : next);
}
