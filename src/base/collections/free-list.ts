/** Values identified by numbers from 1 on. The numbers of deleted values are reused. */
export class FreeList<V> {
  readonly #values: (V | undefined)[] = [undefined];
  readonly #unused: number[] = [];

  get(number: number): V | undefined {
    return this.#values[number];
  }

  add(value: V): number {
    const number = this.#unused.pop() ?? this.#values.length;
    this.#values[number] = value;
    return number;
  }

  delete(number: number): void {
    this.#values[number] = undefined;
    this.#unused.push(number);
  }

  /** All values, in no order. */
  values(): V[] {
    return this.#values.filter((value) => value !== undefined);
  }
}
