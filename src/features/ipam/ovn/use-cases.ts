import { Registrations } from './registrations.ts';
import { Workloads } from './workloads.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Forwarding } from '../../../core/allocations/forwarding.ts';

/** The use cases behind the API of OVN-Kubernetes. */
export interface OvnUseCases {
  readonly registrations: Registrations;
  readonly workloads: Workloads;
}

export function ovnUseCases(core: Core, forwarding: Forwarding): OvnUseCases {
  return { registrations: new Registrations(core), workloads: new Workloads(core, forwarding) };
}
