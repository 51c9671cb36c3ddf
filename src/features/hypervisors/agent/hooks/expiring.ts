/** A map that forgets each entry after a fixed time. */
export class Expiring<Value> {
  readonly #entries = new Map<string, { readonly value: Value; readonly timer: NodeJS.Timeout }>();
  readonly #lifetimeMs: number;

  constructor(lifetimeMs: number) {
    this.#lifetimeMs = lifetimeMs;
  }

  get(key: string): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  values(): Value[] {
    return [...this.#entries.values()].map(({ value }) => value);
  }

  set(key: string, value: Value): void {
    this.delete(key);
    const timer = setTimeout(() => this.#entries.delete(key), this.#lifetimeMs).unref();
    this.#entries.set(key, { value, timer });
  }

  delete(key: string): void {
    clearTimeout(this.#entries.get(key)?.timer);
    this.#entries.delete(key);
  }
}
