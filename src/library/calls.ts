/** Tracks the pending calls of an embedded pool. */
export class PendingCalls {
  /** The pending calls, each with the function that rejects it. */
  readonly #pending = new Map<Promise<unknown>, (reason: Error) => void>();
  #refusal: Error | undefined;

  /** The error with which new calls are rejected; undefined while calls are accepted. */
  get refusal(): Error | undefined {
    return this.#refusal;
  }

  run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#refusal) return Promise.reject(this.#refusal);
    let abort: (reason: Error) => void = () => undefined;
    const result = new Promise<T>((resolve, reject) => {
      abort = reject;
      call().then(resolve, reject);
    });
    this.#pending.set(result, abort);
    return result.finally(() => this.#pending.delete(result));
  }

  /** Refuses further calls, and waits for the current ones. */
  async finish(): Promise<void> {
    this.#refusal ??= new Error('the pool is closed');
    await Promise.allSettled(this.#pending.keys());
  }

  /** Rejects the current calls and all further ones. A store that has failed never answers the changes whose outcome is unknown. */
  fail(cause: Error): void {
    this.#refusal = cause;
    for (const abort of this.#pending.values()) abort(cause);
  }
}
