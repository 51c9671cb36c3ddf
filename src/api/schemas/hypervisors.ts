import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { Host } from './hosts.ts';
import { Time } from './networks.ts';

// All hosts, with or without an agent, and the wait for them after a loss.

const OF_ANY_HOST = {
  vms: nullable(Type.Integer(), 'the number of its VMs; null while those of a very large site are being counted'),
  awaited: Type.Boolean({ description: 'whether new VMs wait until it has reported its VMs' }),
  programs: Type.Array(Type.Enum(['agent', 'hook', 'vm-run', 'cni']), { description: 'what reports for it' }),
} as const;

const HostWithAgent = Type.Object({ ...Host.properties, ...OF_ANY_HOST });

const HostWithoutAgent = Type.Object({
  name: Type.String(),
  status: Type.Enum(['no_agent', 'retired'], { description: 'retired after declare-dead, until it reports again' }),
  last_seen: nullable(Time, 'its last start, offer, or complete list; null if none is known'),
  problems: Type.Array(Type.String(), { description: 'why its last report has not ended the wait for it' }),
  ...OF_ANY_HOST,
});

export const Hypervisor = Type.Union([HostWithAgent, HostWithoutAgent]);
export type Hypervisor = Static<typeof Hypervisor>;
export const HypervisorList = Type.Array(Hypervisor);

export const HostWait = Type.Object(
  { hosts: Type.Array(Type.String()), problem: Type.String(), remedy: Type.String() },
  { description: 'why new VMs wait, and for which hosts; absent if nothing waits, and for a limited token' },
);
export type HostWait = Static<typeof HostWait>;

export const Resumption = Type.Object({
  resumed: Type.Boolean({ description: 'false if there was no such wait, so that nothing has changed' }),
  hosts: Type.Array(Type.String(), { description: 'the hosts that are no longer awaited' }),
  host_wait: Type.Optional(HostWait),
});
export type Resumption = Static<typeof Resumption>;
