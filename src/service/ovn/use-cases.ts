import { Registrations, type RegistrationsOptions } from './registrations.ts';
import { Workloads } from './workloads.ts';

/** The use cases behind the API of OVN-Kubernetes. */
export interface OvnUseCases {
  readonly registrations: Registrations;
  readonly workloads: Workloads;
}

export function ovnUseCases(options: RegistrationsOptions): OvnUseCases {
  return { registrations: new Registrations(options), workloads: new Workloads(options) };
}
