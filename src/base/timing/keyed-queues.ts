/** Runs the tasks with one key in the order of their calls. A task that need not wait begins at once, which a mutex does not do. */
export class KeyedQueues {
  readonly #lasts = new Map<string, Promise<unknown>>();

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = this.#lasts.get(key)?.then(task, task) ?? task();
    this.#lasts.set(key, result);

    try {
      return await result;
    } finally {
      if (this.#lasts.get(key) === result) this.#lasts.delete(key);
    }
  }
}
