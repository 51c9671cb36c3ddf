/** Numbers the networks from 1, so that an index can refer to one with four bytes. */
export class NetworkNumbers {
  readonly #numbers = new Map<string, number>();
  readonly #ids: string[] = [];

  numberOf(id: string): number {
    return this.#numbers.getOrInsertComputed(id, () => this.#ids.push(id));
  }

  /** @param number a result of {@link numberOf} */
  idOf(number: number): string {
    return this.#ids[number - 1] as string;
  }
}
