import type { AgentSettings, HypervisorName } from '../../features/hypervisors/agent/settings.ts';
import type { Network } from '../../client/client.ts';
import type { Input } from '../parse/input.ts';
import type { UsedAddress } from './addresses.ts';
import type { ExistingVm } from './adoption/evidence.ts';
import type { NewSegment } from './networks.ts';
import type { SetupSegment } from './record.ts';
import type { SetupStep, StepPlan } from './steps.ts';

/** The parts of a setup that depend on the hypervisor. Every method only reads; changes happen when a step runs. */
export interface SetupHypervisor {
  readonly name: HypervisorName;
  /** Builds the segment that the flags ask for, if it is not set up yet. @param networks the networks that exist in the service */
  newSegment(input: Input, networks: readonly Network[]): Promise<NewSegment>;
  /**
   * Plans how to connect a segment to the agent's files, and returns the addresses that are already in use there as `used`. The steps run
   * after those addresses are recorded in ippool, and after the agent is ready.
   *
   * @param domain the value of `--domain`, if it applies to this segment
   */
  planSegment(segment: SetupSegment, domain?: string): Promise<StepPlan & { readonly used: readonly UsedAddress[] }>;
  /** The VMs of this host that have a NIC on a plain bridge. */
  existingVms(segment: SetupSegment): Promise<ExistingVm[]>;
  /** @throws PoolError if a running VM would lose its address */
  planRemoval(segment: SetupSegment): Promise<StepPlan>;
  /** Plans the installation of the hooks. They are installed after the agent and dnsmasq, so that a failed setup blocks no VM start. */
  planHooks(settings: AgentSettings): StepPlan;
  hookRemovalSteps(): SetupStep[];
  /** Turns the tags with the VMs' addresses on or off. @param wanted the value of `--tags` @param isNew whether this is the first setup */
  planTags?(wanted: boolean | undefined, isNew: boolean): Promise<StepPlan>;
  /** Removes what the agent has stored in the hypervisor's folders, after the agent has stopped. */
  stateRemovalSteps?(): SetupStep[];
}
