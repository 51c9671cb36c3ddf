// A host's problem has a text for people, and details for programs. Requests, responses, and events have them in two lists of equal order.
import { detailsOfSentence } from './released-sentences.ts';
import type { HostProblem, ProblemDetails } from './problem-details.ts';

interface ProblemLists {
  readonly problems: readonly string[];
  /** Absent if the agent has sent only the texts, as in the data of 1.2.0. */
  readonly problem_details?: readonly ProblemDetails[] | undefined;
}

export function hostProblemsOf({ problems, problem_details }: ProblemLists): HostProblem[] {
  return problems.map((text, index) => ({ ...(problem_details?.[index] ?? detailsOfSentence(text)), text }));
}

/** The inverse of {@link hostProblemsOf}. */
export function problemListsOf(all: readonly HostProblem[]): {
  problems: string[];
  problem_details?: ProblemDetails[];
} {
  const problems = all.map(({ text }) => text);
  return all.length === 0 ? { problems } : { problems, problem_details: all.map(({ text, ...details }) => details) };
}

/** Whether a problem only tells of lost addresses, so that the host's DHCP and DNS still match the pool. */
export function isAboutLoss({ kind }: ProblemDetails): boolean {
  return kind === 'lost_address' || kind === 'changed_address' || kind === 'further_losses';
}

/** Whether a host has problems, but only such as every boot causes. */
export function isStarting(problems: readonly ProblemDetails[]): boolean {
  return problems.length > 0 && problems.every(({ is_starting }) => is_starting);
}

/** Whether a problem may keep a host from serving a network. One that does not say what it concerns may concern all networks. */
export function mayAffectNetwork(problem: ProblemDetails, cidr: string): boolean {
  return problem.networks?.includes(cidr) ?? (problem.vm_id === undefined && !isAboutLoss(problem));
}
