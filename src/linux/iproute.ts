/** Runs a program of iproute2, and returns its output. Setup and doctor pass their own, which has their PATH and their errors. */
export interface Iproute {
  run(program: 'ip' | 'bridge', ...args: readonly string[]): Promise<string>;
}
