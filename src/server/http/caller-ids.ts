import { type Cipheriv, createCipheriv, createDecipheriv, type Decipheriv, randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { isLimited, type Scope } from '../../core/engine/scope/scope.ts';
import type { HistoryService } from '../../features/ipam/history/history.ts';
import type { Tokens } from '../../core/tokens.ts';

interface Services {
  readonly history: HistoryService;
  readonly tokens: Tokens;
}

interface Ciphers {
  readonly seal: Cipheriv;
  readonly open: Decipheriv;
}

/** Maximum number of callers whose ciphers are cached. Each takes 2 KB. */
const MAX_CALLERS = 1000;

/**
 * Converts the IDs of history records to and from the form that callers see. IDs are positions in the common log, so their gaps would tell
 * a limited caller how many changes others make. Such a caller gets each ID encrypted as one AES block, with a key that every node has.
 * The plaintext of a block looks like this:
 *
 *     000000000b4711      the id 4711
 *     91f3c07eb4711       the same ID as a position, with a nonce, because an unchanged value would reveal that nothing has happened
 *     …b20000000004711a2  the ID in a cluster's log, 20000000004711-2
 */
export class CallerIds {
  readonly #services: Services;
  readonly #ciphers = new LRUCache<string, Ciphers>({ max: MAX_CALLERS });
  /** The key for callers whose tenant does not exist. Such callers cannot have seen any ID. */
  readonly #otherKey = randomBytes(16).toString('hex');

  constructor(services: Services) {
    this.#services = services;
  }

  /** Returns the ID to show for a record that the caller may see. It is the same every time. */
  show(scope: Scope, id: string): string {
    return this.#seal(scope, id, '');
  }

  /** Returns a position from which the caller can resume, even if it may not see that record. For a limited caller, it is randomized. */
  showPosition(scope: Scope, id: string): string {
    return this.#seal(scope, id, randomBytes(4).toString('hex'));
  }

  /** Decodes an ID that came from {@link show} or {@link showPosition}. Returns undefined if the text is not a valid ID. */
  read(scope: Scope, text: string): string | undefined {
    const id = isLimited(scope) ? this.#open(scope, text) : text;
    return this.#services.history.isRecord(id) ? id : undefined;
  }

  #open(scope: Scope, text: string): string {
    if (!/^[\da-f]{32}$/.test(text)) return '';
    const block = this.#ciphersOf(scope).open.update(text, 'hex', 'hex');
    return /^0*(?:[\da-f]{8})?b([\da]+)$/.exec(block)?.[1]?.replace('a', '-') ?? '';
  }

  #seal(scope: Scope, id: string, nonce: string): string {
    if (!isLimited(scope)) return id;
    const block = `${nonce}b${id.replace('-', 'a')}`.padStart(32, '0');
    return this.#ciphersOf(scope).seal.update(block, 'hex', 'hex');
  }

  #ciphersOf(scope: Scope): Ciphers {
    const key = this.#services.tokens.idKeyOf(scope) ?? this.#otherKey;
    const known = this.#ciphers.get(key);
    if (known) return known;
    const bytes = Buffer.from(key, 'hex');
    // In ECB mode without padding, blocks are independent, so one cipher object can be reused for all IDs.
    const seal = createCipheriv('aes-128-ecb', bytes, null).setAutoPadding(false);
    const open = createDecipheriv('aes-128-ecb', bytes, null).setAutoPadding(false);
    this.#ciphers.set(key, { seal, open });
    return { seal, open };
  }
}
