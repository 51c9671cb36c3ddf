import type { AgentSettings, HypervisorName } from '../../agent/settings.ts';
import type { Network } from '../../client/client.ts';
import type { Input } from '../parse/input.ts';
import type { UsedAddress } from './addresses.ts';
import type { ExistingVm } from './adoption/evidence.ts';
import type { NewSegment } from './networks.ts';
import type { Segment } from './record.ts';
import type { Plan, Step } from './steps.ts';

/** The parts of a setup that depend on the hypervisor. Every method only reads; changes happen when a step runs. */
export interface Hypervisor {
  readonly name: HypervisorName;
  /** The segment that the flags ask for, when setup does not know it yet. @param networks what the service has */
  newSegment(input: Input, networks: readonly Network[]): Promise<NewSegment>;
  /** Connects a segment to the agent's files. The steps run after the `used` addresses are in ippool and the agent is ready. */
  planSegment(segment: Segment): Promise<Plan & { readonly used: readonly UsedAddress[] }>;
  /** The VMs of this host that have a NIC on a plain bridge. */
  existingVms(segment: Segment): Promise<ExistingVm[]>;
  /** @throws PoolError if a running VM would lose its address */
  planRemoval(segment: Segment): Promise<Plan>;
  /** These steps follow all other changes, so that a setup that fails keeps no VM from starting. */
  planHooks(settings: AgentSettings): Plan;
  hookRemovalSteps(): Step[];
  /** Removes what the agent has stored in the hypervisor's folders, after the agent has stopped. */
  stateRemovalSteps?(): Step[];
}
