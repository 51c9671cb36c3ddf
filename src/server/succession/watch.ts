import { isDeepStrictEqual } from 'node:util';
import { Mutex } from 'async-mutex';
import type { ReplacedService } from '../../api/schema.ts';
import { PoolError } from '../../base/errors.ts';
import type { Recovery, ServiceRecovered } from '../../core/installation/events.ts';
import { isReplacedBy, ORIGINAL } from '../../core/installation/succession.ts';
import { type SuccessionFile, type Successor, writeSuccession } from './file.ts';
import { askAll, type ProofAnswer, type SuccessionStatement } from './proof.ts';
import { silentDueAt } from './rounds.ts';

/**
 * How long {@link SuccessorWatch.check} reuses its last result, in milliseconds. A starting service asks for a successor a second time if
 * loading the store took longer than this.
 */
const FRESH_MS = 3000;

/** The facts that become available once the store is open. */
export interface WatchedSite {
  readonly recovery: () => ServiceRecovered | undefined;
  /** See {@link SuccessionFile.candidates}. */
  readonly candidates: () => string[];
  /** The candidates that have stopped talking to this service, as they do after a recovery, except for hosts that were declared dead. */
  readonly silent: () => string[];
  /** Whether any candidate is silent or was declared dead, or the store cannot be written. */
  readonly isAnySilent: () => boolean;
}

export interface SuccessionWatchOptions {
  readonly dir: string;
  readonly file: SuccessionFile;
  /** The CA's certificate, in PEM format. */
  readonly ca: string;
  readonly log: { warn(facts: object, message: string): void };
  /** Milliseconds since any fixed time. */
  readonly clock: () => number;
  /** Cancels the pending requests to other services. */
  readonly signal: AbortSignal;
}

/** Looks for the successor of a service that has not stepped down, and for the services that it has replaced. */
export class SuccessorWatch {
  readonly #options: SuccessionWatchOptions;
  readonly #writing = new Mutex();
  #file: SuccessionFile;
  #site: WatchedSite | undefined;
  #asked: { readonly urls: ReadonlySet<string>; readonly at: number } = { urls: new Set(), at: 0 };
  #replaced: readonly ReplacedService[] = [];

  constructor(options: SuccessionWatchOptions) {
    this.#options = options;
    this.#file = options.file;
  }

  /** This service's own recovery, as recorded in this machine's succession file. */
  get recovery(): Recovery | undefined {
    return this.#file.own;
  }

  get statement(): SuccessionStatement {
    const { own } = this.#file;
    const stored = this.#site?.recovery();
    if (stored && stored.rank > (own?.rank ?? 0)) {
      return { recovered_at: stored.recovered_at, rank: stored.rank, is_copy: stored.is_copy };
    }
    return own ? { recovered_at: own.recovered_at, rank: own.rank } : ORIGINAL;
  }

  /** Makes the watch use the facts in the store. Call it when the store is open; until then, only the succession file is used. */
  follow(site: WatchedSite): void {
    this.#site = site;
  }

  /** Asks all candidates, unless they were just asked. @throws PoolError `service_replaced` after stepping down, `data_io` */
  async check(): Promise<void> {
    const { own, candidates } = this.#current();
    // Ask the URLs of replaced services too, because a later recovery may have put a successor on one of those machines.
    const urls = [...candidates, ...(own?.replaced ?? [])];
    const isFresh = this.#options.clock() - this.#asked.at < FRESH_MS;
    if (isFresh && urls.every((url) => this.#asked.urls.has(url))) return;
    await this.#ask(urls);
    this.#asked = { urls: new Set(urls), at: this.#options.clock() };
  }

  /**
   * The periodic check. It asks the URLs of the replaced services, and also the candidates if a host or a node is silent, or the store is
   * not open.
   *
   * @returns the replaced services that still answer
   * @throws PoolError as {@link check}
   */
  async poll(): Promise<readonly ReplacedService[]> {
    const { own, candidates } = this.#current();
    const former = own?.replaced ?? [];
    const isDue = this.#site?.isAnySilent() ?? true;
    const answers = await this.#ask([...(isDue ? candidates : []), ...former]);
    this.#report(answers.filter(({ url }) => former.includes(url)));
    return this.#replaced;
  }

  /** Asks the silent candidates that are due at a tick. Until the store is open, all count as silent. @throws PoolError as {@link check} */
  async pollSilent(tick: number): Promise<void> {
    const urls = silentDueAt(tick, () => this.#site?.silent() ?? this.#file.candidates);
    if (urls.length > 0) await this.#ask(urls);
  }

  /** Copies the recovery and the candidate URLs from the store to the succession file. @throws PoolError `data_io` */
  save(): Promise<void> {
    return this.#write({});
  }

  /** Resolves when no write of the file is under way. */
  idle(): Promise<void> {
    return this.#writing.waitForUnlock();
  }

  #write(news: Partial<SuccessionFile>): Promise<void> {
    return this.#writing.runExclusive(async () => {
      const next = { ...this.#current(), ...news };
      if (isDeepStrictEqual(next, { own: undefined, ...this.#file })) return;
      await writeSuccession(this.#options.dir, next);
      this.#file = next;
    });
  }

  #current(): SuccessionFile {
    const { own, candidates } = this.#file;
    const stored = this.#site?.recovery();
    const isNewer = stored && !stored.is_copy && stored.rank > (own?.rank ?? 0);
    return {
      ...this.#file,
      own: isNewer ? { recovered_at: stored.recovered_at, rank: stored.rank, replaced: stored.replaced } : own,
      candidates: this.#site?.candidates() ?? candidates,
    };
  }

  async #ask(urls: readonly string[]): Promise<ProofAnswer[]> {
    const { ca, signal } = this.#options;
    const answers = await askAll(urls, ca, signal);
    const successor = successorsIn(answers).find((other) => isReplacedBy(this.statement, other));
    if (!successor) return answers;
    await this.#write({ successor, ca });
    throw replacedError(successor);
  }

  #report(answers: readonly ProofAnswer[]): void {
    const before = this.#replaced;
    // Skip answers from this service itself, because the address of a replaced service may now belong to one of its nodes.
    this.#replaced = answers
      .filter(({ statement }) => statement?.recovered_at !== this.statement.recovered_at)
      .map(({ url, statement }) => ({ url, has_stepped_down: statement?.successor !== undefined }));
    for (const service of this.#replaced) {
      if (before.some((known) => isDeepStrictEqual(known, service))) continue;
      const state = service.has_stepped_down ? 'has stepped down' : 'may give out the same addresses as this one';
      this.#options.log.warn(service, `the replaced service at ${service.url} still answers, and ${state}: stop it`);
    }
  }
}

/**
 * Returns the possible successors, highest rank first: the services from {@link servicesIn}, and those that an answer names as its
 * successor. Within a rank, a service that has answered directly comes first.
 */
export function successorsIn(answers: readonly ProofAnswer[]): Successor[] {
  const named = answers.flatMap(({ statement }) => statement?.successor ?? []);
  return [...servicesIn(answers), ...named].sort((a, b) => b.rank - a.rank);
}

/** Returns the services that have answered with a valid proof, and that have neither stepped down nor are copies. */
export function servicesIn(answers: readonly ProofAnswer[]): Successor[] {
  return answers.flatMap(({ url, statement }) =>
    !statement || statement.successor || statement.is_copy
      ? []
      : { url, recovered_at: statement.recovered_at, rank: statement.rank },
  );
}

export function replacedError({ url }: Successor): PoolError {
  const text = `This service has stepped down, because the service at ${url} has replaced it. Use that URL, and run ippool doctor on this service's machine`;
  return new PoolError('service_replaced', text, { successor: url });
}
