/** Numbers the networks from 1, so that an index can refer to one with four bytes. */
export class NetworkNumbers {
  readonly #numbers = new Map<string, number>();
  readonly #ids: string[] = [];

  numberOf(id: string): number {
    let number = this.#numbers.get(id);
    if (number === undefined) this.#numbers.set(id, (number = this.#ids.push(id)));
    return number;
  }

  /** @param number a result of {@link numberOf} */
  idOf(number: number): string {
    return this.#ids[number - 1] as string;
  }
}
