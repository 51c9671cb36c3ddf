import { type Cipher, createCipheriv, createDecipheriv, type Decipher, randomBytes } from 'node:crypto';
import { isLimited, type Scope } from '../service/core/scope.ts';
import type { HistoryService } from '../service/history/history.ts';
import type { Tokens } from '../service/access/tokens.ts';

interface Services {
  readonly history: HistoryService;
  readonly tokens: Tokens;
}

interface Ciphers {
  readonly seal: Cipher;
  readonly open: Decipher;
}

/** Callers whose ciphers are kept; 2 KB each. */
const MAX_CALLERS = 1000;

/**
 * The ids of records as callers see them. They are positions in the log of everybody, so their gaps would tell a limited caller how
 * much others change. It gets them encrypted, as one block of AES with a key that every node has:
 *
 *     000000000b4711      the id 4711
 *     91f3c07eb4711       the same as a position: different each time, or the same answer would say that nothing has happened
 *     …b20000000004711a2  in a shared log, 20000000004711-2
 */
export class CallerIds {
  readonly #services: Services;
  readonly #ciphers = new Map<string, Ciphers>();
  /** Of those who can have seen no id: their tenant does not exist. */
  readonly #otherKey = randomBytes(16).toString('hex');

  constructor(services: Services) {
    this.#services = services;
  }

  /** The id of a record for a caller that may see it. */
  show(scope: Scope, id: string): string {
    return this.#seal(scope, id, '');
  }

  /** The id of a record that a caller need not be able to see, from which it may go on. */
  showPosition(scope: Scope, id: string): string {
    return this.#seal(scope, id, randomBytes(4).toString('hex'));
  }

  /** The id that a caller has got from {@link show} or {@link showPosition}; undefined for any other text. */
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
    if (this.#ciphers.size >= MAX_CALLERS) this.#ciphers.clear();
    const bytes = Buffer.from(key, 'hex');
    // Without a chain and padding, each block is on its own, so that one object does for all.
    const seal = createCipheriv('aes-128-ecb', bytes, null).setAutoPadding(false);
    const open = createDecipheriv('aes-128-ecb', bytes, null).setAutoPadding(false);
    this.#ciphers.set(key, { seal, open });
    return { seal, open };
  }
}
