// At boot, dnsmasq starts after the agent. Until then, the agent marks that problem in its text, which every release of the service stores.

const MARK = '. The agent has just started, so the host may still be booting';

export function whileStarting(problem: string): string {
  return problem.replace(/\.$/, '') + MARK;
}

/** Whether a host has problems, but only such as every boot causes. */
export function isStarting(problems: readonly string[]): boolean {
  return problems.length > 0 && problems.every((problem) => problem.endsWith(MARK));
}
