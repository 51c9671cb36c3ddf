/** Tracks the VMs whose hooks are running, so that reconciliation does not act on what it has read about them before. */
export class Activity {
  readonly #running = new Set<{ readonly uuid: string }>();
  readonly #watches = new Set<Set<string>>();

  /** Runs the work of a hook. */
  async track<Result>(uuid: string, call: () => Result): Promise<Awaited<Result>> {
    const running = { uuid };
    this.#running.add(running);
    for (const touched of this.#watches) touched.add(uuid);
    try {
      return await call();
    } finally {
      this.#running.delete(running);
    }
  }

  /** @param task gets the UUIDs of the VMs whose hooks have run since it began. What the hypervisor has said about them may be outdated */
  async watch<Result>(task: (touched: ReadonlySet<string>) => Promise<Result>): Promise<Result> {
    const touched = new Set([...this.#running].map(({ uuid }) => uuid));
    this.#watches.add(touched);
    try {
      return await task(touched);
    } finally {
      this.#watches.delete(touched);
    }
  }
}
