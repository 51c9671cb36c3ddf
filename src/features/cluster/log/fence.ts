import { NODE_REMOVED, PoolError } from '../../../base/errors.ts';
import type { Document, Engine } from './engine.ts';
import { escapedName, FENCE } from './names.ts';

/** The fence word that marks a node as removed from the cluster. */
export const REMOVED = 'removed';

/** Another process writes as this node, or the node was removed: this process must end. */
export class FenceLost extends PoolError {
  constructor(found: Document | undefined) {
    if (found?.value.toString() === REMOVED) super('node_removed', NODE_REMOVED);
    else super('data_locked', 'Another process is using this node ID. Give every node a unique --node-id');
  }
}

/**
 * The fencing token of this process. The node's fence document holds a unique string, called the word, and every append is conditional on
 * it. Moving the fence replaces the word, after which no write sent with the previous word can take effect, however late it arrives.
 */
export class Fence {
  readonly name: string;
  readonly #node: string;
  readonly #engine: Engine;
  readonly #makeWord: () => string;
  #word = '';
  #next = '';
  readonly #words = new Set<string>();

  /** @param makeWord returns a string that has never been used before */
  constructor(engine: Engine, node: string, makeWord: () => string) {
    this.#engine = engine;
    this.#node = node;
    this.name = escapedName(FENCE, node);
    this.#makeWord = makeWord;
  }

  get word(): string {
    return this.#word;
  }

  /** The part of a record's name that is unique to this node and its current word. */
  get place(): string {
    return `${escapedName('', this.#node)}/${this.#word}`;
  }

  /** Takes over the node's fence from any earlier process. @throws FenceLost if another process does so at the same time; EngineError */
  async take(): Promise<void> {
    const before = await (await this.#engine.view()).get(this.name);
    // Reuse one word for all attempts, because an earlier attempt with an unknown outcome may arrive between the read and this change.
    await this.#set(before?.value.toString(), this.#next || this.nextWord());
  }

  /** Creates a new word for {@link move}. A retry of the move must use the same word. */
  nextWord(): string {
    this.#words.add((this.#next = this.#makeWord()));
    return this.#next;
  }

  /** Replaces the word. @returns a position after which no write with the previous word can appear @throws FenceLost, EngineError */
  move(word: string): Promise<number> {
    return this.#set(this.#word, word);
  }

  /** @throws FenceLost when this process may write no more; EngineError */
  async confirm(): Promise<void> {
    await this.#set(this.#word, this.#word);
  }

  /** Whether this process created a word. Earlier words count, because the watch may deliver one after the next move. */
  isOwn(word: string): boolean {
    return this.#words.has(word);
  }

  async #set(before: string | undefined, after: string): Promise<number> {
    const { isDone, position, found } = await this.#engine.change({
      when: [[this.name, before]],
      put: [[this.name, after]],
    });
    const [there] = found;
    // A refused change is fine if the new word is already there: an earlier attempt with an unknown outcome has written it.
    if (!isDone && there?.value.toString() !== after) throw new FenceLost(there);
    this.#word = after;
    return isDone ? position : (there?.position ?? position);
  }
}
