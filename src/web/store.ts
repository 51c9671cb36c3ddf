import { type ComponentChildren, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { ALL_ROLES } from '../core/access/roles.ts';
import { isPermitted, type Permission } from '../core/access/permissions.ts';
import { type Activity, type Change, Client, type Fetch } from '../client/client.ts';
import { warningsOf } from '../client/response.ts';
import { LiveConnection } from './connection.ts';
import type { Load } from './load.ts';
import { consoleUrlOf } from './root.ts';
import { routeOf } from './route.ts';
import { fetchFromService } from './service-fetch.ts';
import { onSessionKeyChange } from './session-key.ts';
import { type ConsoleSession, isSameSession, loadSession, mayChangeFlags, signIn } from './session.ts';
import { UnansweredChanges } from './unanswered.ts';

/** The delay before a retry when the session could not be loaded, in milliseconds. */
const RETRY_MS = 2000;
/** The console shows only this many of the most recent warnings. */
const SHOWN_WARNINGS = 5;

/** Whether a change affects the loaded data. @param activity the stream message that reports the change */
export type Concerns = (change: Change, activity: Activity) => boolean;

/** The dialog for a secret that cannot be retrieved later. */
export interface ShownSecret {
  readonly title: string;
  readonly content: ComponentChildren;
}

type Follower = Pick<Load<unknown>, 'run' | 'changed' | 'hurry'>;

/** The state of the console: who is signed in, which page is shown, the connection, and what is loaded. */
export class ConsoleStore {
  /** Undefined until the service has said who is signed in. */
  session: ConsoleSession | undefined;
  /** The error from the last attempt to load the session, if it failed. */
  error: unknown;
  route = routeOf(location.hash);
  /** The filters and the order of the list from which the user has opened this page, if the page belongs to that list. */
  listQuery: Readonly<Record<string, string>> = {};
  /** The stream of changes, or undefined if nobody is signed in. */
  live: LiveConnection | undefined;
  /** The warnings from the service's responses to changes. Each stays until the user dismisses it. */
  warnings: readonly string[] = [];
  /** The secrets that the user has not dismissed yet. They are kept here, so that they outlast their page and the session. */
  secrets: readonly ShownSecret[] = [];
  readonly client = this.createClient();
  readonly unanswered = new UnansweredChanges();
  /** The warnings that the open forms have shown before their changes. They do not become {@link warnings} too. */
  readonly confirmed = new Set<readonly string[]>();
  readonly #onChange: (store: ConsoleStore) => void;
  /** The loads that are rerun after changes, each with its test for relevant changes. */
  readonly #loads = new Map<Follower, Concerns>();
  /** The numbers of the latest request for the session, and of the latest one that has been answered. */
  #asked = 0;
  #answered = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  /** @param onChange called when one of the public members has changed */
  constructor(onChange: (store: ConsoleStore) => void) {
    this.#onChange = onChange;
    addEventListener('hashchange', () => {
      const { page, id, query } = this.route;
      this.route = routeOf(location.hash);
      if (page !== this.route.page) this.listQuery = {};
      else if (id === undefined) this.listQuery = { ...Object.fromEntries(query), add: '', restore: '' };
      onChange(this);
    });
    onSessionKeyChange(this.identify);
  }

  /** Whether the role of the caller has a permission. */
  readonly can = (permission: Permission): boolean =>
    isPermitted(
      {
        role: ALL_ROLES.find((role) => role === this.session?.role) ?? 'viewer',
        isApprover: this.session?.is_approver,
      },
      { permission },
    );

  /** Loads the session, and retries until that succeeds. If the session has changed, the stream is opened anew. */
  readonly identify = (): void => {
    const request = ++this.#asked;
    loadSession().then(
      async (session) => {
        // A request that was sent before a sign-in may be answered after it, and would sign the user out again.
        if (request < this.#answered) return;
        this.#answered = request;

        if (this.session && isSameSession(session, this.session)) this.session = session;
        else this.#begin(session);
        this.error = undefined;
        // Pages wait for the stream anyway. Waiting here lets their requests go out while the browser draws its slow first frame.
        await this.live?.started;
        this.#onChange(this);
      },
      (error: unknown) => {
        if (request < this.#answered) return;

        this.error = error;
        this.#onChange(this);
        clearTimeout(this.#retry);
        this.#retry = setTimeout(this.identify, RETRY_MS);
      },
    );
  };

  /** Continues the session with a new secret. If that fails, the sign-in page appears, where the user can paste the secret. */
  signInWith(secret: string): Promise<void> {
    return signIn(secret).then(this.identify, this.identify);
  }

  showSecret(title: string, content: ComponentChildren): void {
    this.secrets = [...this.secrets, { title, content }];
    this.#onChange(this);
  }

  dismissSecret(secret: ShownSecret): void {
    this.secrets = this.secrets.filter((each) => each !== secret);
    this.#onChange(this);
  }

  /**
   * Runs a load, and reruns it after each relevant change.
   *
   * @returns a function that stops following changes
   */
  follow(load: Follower, concerns: Concerns): () => void {
    let isCurrent = true;
    // Wait for the stream, because a change between the response and the start of the stream would otherwise never be shown.
    void this.live?.started.then(() => {
      if (!isCurrent) return;
      this.#loads.set(load, concerns);
      load.run();
    });
    return () => {
      isCurrent = false;
      this.#loads.delete(load);
    };
  }

  /** Creates an API client. @param onWarning receives its warnings, including those of dry runs, which {@link warnings} leaves out */
  createClient(onWarning?: (text: string) => void): Client {
    return new Client({
      server: consoleUrlOf(''),
      fetch: (url, init) => this.#fetch(url, init),
      onWarning,
    });
  }

  dismiss(warning: string): void {
    this.warnings = this.warnings.filter((text) => text !== warning);
    this.#onChange(this);
  }

  #warn(all: readonly string[]): void {
    const known = [...this.confirmed].flat().map(wordsOf);
    const texts = all.filter((text) => !known.includes(wordsOf(text)));
    if (texts.length === 0) return;
    this.warnings = [...new Set([...this.warnings, ...texts])].slice(-SHOWN_WARNINGS);
    this.#onChange(this);
  }

  #begin(session: ConsoleSession): void {
    this.session = session;
    this.warnings = [];
    this.live?.close();
    this.live = session.actor === null ? undefined : new LiveConnection(() => this.#onChange(this), this.identify);
    this.live?.listen((activity) => this.#receive(activity));
  }

  #receive(activity: Activity | undefined): void {
    const { session } = this;
    if (session && this.can('read')) {
      // If a page was loaded before the stream opened, it may have missed any change.
      const isStale = activity
        ? activity.changes.some(({ type }) => mayChangeFlags(session, type))
        : this.#loads.size > 0;
      if (isStale) this.identify();
    }
    for (const [load, concerns] of this.#loads) {
      if (!activity) {
        load.run();
      } else if (activity.has_more) {
        load.changed(activity.count);
      } else {
        const changes = activity.changes.filter((change) => concerns(change, activity));
        const count = changes.reduce((sum, change) => sum + change.count, 0);
        if (count > 0) load.changed(count);
      }
    }
  }

  readonly #fetch: Fetch = async (url, init) => {
    const isChange = init.method !== 'GET' && !isDryRun(url, init.body);
    const response = await (isChange ? this.unanswered.send(fetchFromService, url, init) : fetchFromService(url, init));
    if (response.status === 401) this.identify();
    if (init.method === 'GET') return response;
    for (const load of this.#loads.keys()) load.hurry();
    if (isChange) this.#warn(warningsOf(response));
    return response;
  };
}

/** Leaves out the addresses and IDs in a warning, which a dry run may have chosen differently. */
function wordsOf(warning: string): string {
  return warning.replaceAll(/\S*\d\S*/g, '');
}

/** Whether a request explicitly asks for a dry run. Some routes take `dry_run` in the query, and others in the body. */
function isDryRun(url: string, body: unknown): boolean {
  return url.includes('dry_run=true') || (typeof body === 'string' && body.includes('"dry_run":true'));
}

export const StoreContext = createContext<ConsoleStore | undefined>(undefined);

/** Returns the store. Every component is rendered inside its provider. */
export function useStore(): ConsoleStore {
  return useContext(StoreContext) as ConsoleStore;
}

/** Returns the session, whose flags say which features the site uses. */
export function useSession(): Partial<ConsoleSession> {
  return useContext(StoreContext)?.session ?? {};
}
