/** Tracks the VMs whose hooks are running, so that reconciliation does not act on information that a hook has made outdated. */
export class HookActivity {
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

  /**
   * Runs a task with a live set of the UUIDs whose hooks have run since the task began. What the hypervisor has said about those VMs may be
   * outdated.
   */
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
