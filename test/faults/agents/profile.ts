import type { Stage } from './stage.ts';

export interface Network {
  readonly name: string;
  /** The first three bytes of its addresses, with the last dot. */
  readonly prefix: string;
  /** libvirt calls no hook when a NIC is plugged into a plain bridge. */
  readonly isBridge: boolean;
}

export interface Nic {
  readonly mac: string;
  readonly network: Network;
}

export interface Vm {
  readonly name: string;
  readonly uuid: string;
  /** All NICs that it can have. */
  readonly nics: readonly Nic[];
  /** It is started without a definition. */
  readonly isTransient: boolean;
  /** Its guest keeps the first address that it gets until it boots again, and never renews it. */
  readonly isStatic: boolean;
}

/** What a seed decides before its first step. */
export interface Profile {
  readonly hosts: readonly string[];
  readonly networks: readonly Network[];
  readonly vms: readonly Vm[];
  readonly steps: number;
  /** The lease time of DHCP. A short one stands for a long run. */
  readonly leaseMs: number;
  /** The lease time of the pool, in seconds. */
  readonly ttl: number | undefined;
  readonly hasTokens: boolean;
}

/** The NAT network with which libvirt comes. No agent serves it. */
export const UNBOUND: Network = { name: 'default', prefix: '192.168.122.', isBridge: false };

export const UUID_PREFIX = '00000000-0000-4000-8000-00000000000';

/** The ID under which an operator imports a VM. */
export const enteredIdOf = ({ name }: Vm) => `sheet-${name}`;

export function drawProfile(stage: Stage): Profile {
  const { random } = stage;
  const networks = ['lan', 'dmz']
    .slice(0, stage.between(1, 2))
    .map((name, index) => ({ name, prefix: `10.0.${index}.`, isBridge: stage.chance(0.5) }));
  const vms = Array.from({ length: stage.between(4, 6) }, (_, index): Vm => {
    const nicOf = (slot: number) => ({ mac: `52:54:00:00:0${index + 1}:0${slot}`, network: random.pick(networks) });
    return {
      name: `vm${index + 1}`,
      uuid: `${UUID_PREFIX}${index + 1}`,
      nics: stage.chance(0.4) ? [nicOf(0), nicOf(1)] : [nicOf(0)],
      isTransient: stage.chance(0.2),
      isStatic: stage.chance(0.3),
    };
  });
  return {
    hosts: ['hv1', 'hv2', 'hv3'].slice(0, stage.between(2, 3)),
    networks,
    vms,
    steps: stage.between(40, 60),
    leaseMs: random.pick([8000, 20_000, 60_000, 3_600_000]),
    ttl: stage.chance(0.2) ? random.pick([10, 30, 3600]) : undefined,
    hasTokens: stage.chance(0.5),
  };
}
