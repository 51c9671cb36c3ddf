import type { History, Recorded } from '../../../../src/core/store/history.ts';

/** A history whose ids are the numbers of its records, as the suite of the History port counts them. */
export class Numbered implements History {
  readonly #history: History;

  constructor(history: History) {
    this.#history = history;
  }

  async *search(query: Parameters<History['search']>[0]): AsyncIterable<Recorded> {
    const ids: string[] = [];
    for await (const { id } of this.#history.search({})) ids.unshift(id);
    const { after, ...rest } = query;
    const number = Number(after);
    const isBehind = after !== undefined && number > ids.length;
    const from = after === undefined || isBehind ? {} : { after: ids[number - 1] ?? after };
    for await (const { id, event } of this.#history.search({ ...rest, ...from })) {
      const at = ids.indexOf(id);
      if (at >= 0) yield { id: String(at + 1), event };
    }
  }

  after(...from: Parameters<History['after']>): ReturnType<History['after']> {
    return this.#history.after(...from);
  }

  use(): ReturnType<History['use']> {
    return this.#history.use();
  }

  idOf(...event: Parameters<History['idOf']>): string {
    return this.#history.idOf(...event);
  }

  positionBefore(id: string): string {
    return this.#history.positionBefore(id);
  }

  isId(text: string): boolean {
    return this.#history.isId(text);
  }
}
