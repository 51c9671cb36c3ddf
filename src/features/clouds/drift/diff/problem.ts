import { conflictRemedyOf } from '../../../../api/wording/drift-words.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import type { DriftKind } from '../../../observed/kind.ts';
import type { Location, Observation } from '../../../observed/resource.ts';
import type { Drift } from './drift.ts';

const DOUBT = '. This MAC or its host claims so many addresses that ippool gives them out when no other is left';

const PROBLEMS: Readonly<Record<DriftKind, (drift: Drift) => string>> = {
  overlap: (drift) => {
    const { other, movable } = drift;
    const rival = other && `${nameOf(other.observation)} (${other.text}) in ${placeOf(other.observation)}`;
    const remedy = movable
      ? `: map the ${nameOf(movable)} to another VRF (ippool mapping set ${movable.key} --to-vrf VRF)`
      : '';
    return `${observedOf(drift)} overlaps ${rival ?? `the planned ${blockOf(drift)}`}${remedy}`;
  },
  cidr_mismatch: (drift) => `${observedOf(drift)} is planned as ${drift.block?.cidrText ?? ''}`,
  mac_mismatch: (drift) =>
    `${drift.subject} is used by ${userOf(drift)}, but allocated to ${ownerOf(drift)} with ${drift.allocation?.mac ?? ''}`,
  in_use_but_free: (drift) =>
    `${drift.subject} is used by ${userOf(drift)}, but free in ${blockOf(drift)}${drift.isDoubted ? DOUBT : ''}`,
  unmanaged: (drift) => `${observedOf(drift)} is not in the plan`,
  missing: (drift) => `The planned ${blockOf(drift)} is not in ${placeOf(drift.link ?? drift.block?.settings.meta)}`,
  moved: (drift) =>
    `${observedOf(drift)} is in ${placeOf(drift.observation)}, but planned in ${placeOf(drift.block?.settings.meta)}`,
  unseen: (drift) =>
    `${drift.subject} of ${ownerOf(drift)} was not seen since ${new Date(drift.since ?? 0).toISOString().slice(0, 10)}`,
  unlinked: (drift) => `${observedOf(drift)} is in the plan, but not linked`,
  name_mismatch: (drift) => `${observedOf(drift)} is called ${drift.block?.settings.name ?? ''} in the plan`,
  tag_mismatch: (drift) => `${observedOf(drift)} has tags that differ from its labels in the plan`,
  declined: (drift) =>
    `${drift.subject} is held back: ${drift.observation ? `${userOf(drift)} uses it` : `${drift.declined?.mac ?? 'something'} used it`}`,
  default_network: ({ observation }) =>
    `The default ${nameOf(observation)} in ${placeOf(observation)} is not in the plan`,
};

/** Describes a drift briefly for users. */
export function describeDrift(drift: Drift): string {
  return PROBLEMS[drift.kind](drift);
}

/** Returns what to do about a conflict, which no change of ippool's records can end. It is empty for other kinds of drift. */
export function adviceOn({ kind, subject, allocation, vms }: Drift): { remedy?: string; command?: string } {
  if (kind !== 'mac_mismatch' || !allocation) return {};
  if (allocation.vm_id === '') return { remedy: 'Give that device another address, or adopt its MAC' };
  const remedy = conflictRemedyOf(subject, vms ? 'guest' : 'device');
  return { remedy, command: `ippool why ${shellWord(allocation.vm_id)}` };
}

function observedOf({ observation, subject }: Drift): string {
  return `The ${nameOf(observation)} (${subject})`;
}

function nameOf(observation: Observation | undefined): string {
  if (!observation) return 'resource';
  const { kind, name, id } = observation.resource;
  return `${kind} ${name ?? id}`;
}

function blockOf({ block }: Drift): string {
  if (!block) return 'network';
  const { kind, settings, cidrText } = block;
  return settings.name === undefined ? `${kind} ${cidrText}` : `${kind} ${settings.name} (${cidrText})`;
}

function placeOf({ account, region }: Partial<Location> = {}): string {
  return [account, region].filter(Boolean).join(' ');
}

function userOf({ observation, vms }: Drift): string {
  if (observation?.resource.kind === 'subnet') {
    return `the ${observation.resource.is_reserved ? 'provider' : 'gateway'} of the ${nameOf(observation)}`;
  }
  if (observation?.resource.kind !== 'address') return 'something';
  const { hostname, vm, mac, id } = observation.resource;
  const name = vms?.user ?? hostname ?? vm;
  return name !== undefined && mac !== undefined ? `${name} with ${mac}` : (name ?? mac ?? id);
}

function ownerOf({ allocation, vms }: Drift): string {
  return vms?.owner ?? allocation?.hostname ?? (allocation?.vm_id ? allocation.vm_id : 'no VM');
}
