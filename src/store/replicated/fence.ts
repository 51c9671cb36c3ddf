import { PoolError } from '../../errors.ts';
import type { Document, Engine } from './engine.ts';
import { FENCE, named } from './names.ts';

/** The word of a node that was removed from the cluster. */
export const REMOVED = 'removed';

/** Another process writes as this node, or the node was removed: this process must end. */
export class FenceLost extends PoolError {
  constructor(found: Document | undefined) {
    if (found?.value.toString() === REMOVED) super('node_removed', 'this node was removed from the cluster');
    else super('data_locked', 'Another process is using this node ID. Give every node a unique --node-id');
  }
}

/**
 * The word under which this process writes: a document of its node contains it, and every append compares it. After a move,
 * nothing that was sent under the previous word can take effect, however late it arrives.
 */
export class Fence {
  readonly name: string;
  readonly #node: string;
  readonly #engine: Engine;
  readonly #makeWord: () => string;
  #word = '';
  #next = '';
  readonly #words = new Set<string>();

  /** @param makeWord returns a text that nobody has ever used */
  constructor(engine: Engine, node: string, makeWord: () => string) {
    this.#engine = engine;
    this.#node = node;
    this.name = named(FENCE, node);
    this.#makeWord = makeWord;
  }

  get word(): string {
    return this.#word;
  }

  /** The part of a record's name that no other process, and no earlier word, has. */
  get place(): string {
    return `${named('', this.#node)}/${this.#word}`;
  }

  /** Takes the node over from whichever process had it. @throws FenceLost when another one does so at the same time; EngineError */
  async take(): Promise<void> {
    const before = await (await this.#engine.view()).get(this.name);
    // One word for all attempts: an earlier one of unknown outcome may arrive between the read and this change.
    await this.#set(before?.value.toString(), this.#next || this.nextWord());
  }

  /** A word for {@link move}, which may have to be repeated with the same one. */
  nextWord(): string {
    this.#words.add((this.#next = this.#makeWord()));
    return this.#next;
  }

  /** @returns the position behind which nothing of the previous word can be @throws FenceLost, EngineError */
  move(word: string): Promise<number> {
    return this.#set(this.#word, word);
  }

  /** @throws FenceLost when this process may write no more; EngineError */
  async confirm(): Promise<void> {
    await this.#set(this.#word, this.#word);
  }

  /** Whether a delivered word is one of this process: an earlier one may be delivered after the next move. */
  isOwn(word: string): boolean {
    return this.#words.has(word);
  }

  async #set(before: string | undefined, after: string): Promise<number> {
    const { isDone, position, found } = await this.#engine.change({
      when: [[this.name, before]],
      put: [[this.name, after]],
    });
    const [there] = found;
    // An earlier attempt of unknown outcome may have put it.
    if (!isDone && there?.value.toString() !== after) throw new FenceLost(there);
    this.#word = after;
    return isDone ? position : (there?.position ?? position);
  }
}
