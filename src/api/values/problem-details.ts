/** The kinds of a host's problems. A later release may add kinds, and a reader treats an unknown one like `other`. */
export const PROBLEM_KINDS = [
  'binding', // a network of the agent's settings cannot be served
  'dnsmasq', // dnsmasq does not serve some networks or addresses
  'port', // a running guest is cut off from its bridge
  'inventory', // the service lacks the host's list of guests
  'vm', // the agent and the service disagree about a VM
  'second_guest', // a VM probably runs on this host and on another
  'lost_address', // a VM has lost an address that its guest may still use
  'changed_address', // a VM has lost an address that its guest no longer uses
  'further_losses', // more VMs have lost addresses than a report can list
  'other', // anything else
] as const;

/** A problem that concerns more networks lists none. */
export const MAX_PROBLEM_NETWORKS = 64;

export interface ProblemDetails {
  readonly kind: (typeof PROBLEM_KINDS)[number] | (string & {});
  readonly vm_id?: string;
  readonly hostname?: string;
  readonly ip?: string;
  /** The CIDRs of the networks that it concerns as a whole. */
  readonly networks?: string[];
  /** Whether the agent has just started, so that the host may still be booting. */
  readonly is_starting?: boolean;
}

export interface HostProblem extends ProblemDetails {
  /** The cause and the remedy. */
  readonly text: string;
}
