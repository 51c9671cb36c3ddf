// Finds the VMs that share a DNS name, as the rule `duplicate_name` of `ippool check` does.
import { dnsNameOf, NameHashes } from '../../checks/name-hashes.ts';
import { isMeantToBeShared } from '../../checks/intended-names.ts';
import { type SurveyPart, Surveys } from '../../checks/survey.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { ChainsOptions } from './options.ts';

/** The maximum number of addresses that a search of all names collects. */
const MAX_ADDRESSES = 100_000;
/** The maximum for one name. */
const MAX_FOR_NAME = 100;
/** The cost of reading one allocation, in steps of the time slicer. */
const READ = 8;

/** Searches the networks that have DNS. After the first search of all names, it rereads only what has changed. */
export class SharedNames {
  readonly #sources: ChainsOptions;
  #parts: { readonly hashes: NameHashes; readonly surveys: Surveys } | undefined;

  constructor(sources: ChainsOptions) {
    this.#sources = sources;
  }

  /** Returns the addresses that have the same DNS name as this one, including itself. Empty if DNS does not serve it. */
  async holdersOf(scope: Scope, located: LocatedAllocation): Promise<LocatedAllocation[]> {
    const { network, allocation } = located;
    const name = dnsNameOf(network, allocation);
    if (name === undefined || !this.#hasDns(network)) return [];

    const key = keyOf(located);
    const holders: LocatedAllocation[] = [];
    for await (const slice of this.#sources.vmDirectory.addressesNamed(scope, name, network.vrf)) {
      for (const each of slice) {
        if (this.#hasDns(each.network) && keyOf(each) === key && fits(each, holders)) holders.push(each);
      }
      if (holders.length >= MAX_FOR_NAME && hasSeveralVms(holders)) break;
    }
    return holders;
  }

  /** Returns the addresses of each name that several VMs share by accident. */
  async all(scope: Scope): Promise<LocatedAllocation[][]> {
    const names = await this.#search(scope);
    const isAccident = (holders: LocatedAllocation[]) => hasSeveralVms(holders) && !holders.every(isMeantToBeShared);
    return new TimeSlicer(scope.isAbandoned).filter(names.values(), isAccident, 10 * READ);
  }

  #hasDns({ id, settings }: Network): boolean {
    const { hosts, localDhcp } = this.#sources;
    return settings.meta?.domain !== undefined || hosts.isServed(id) || localDhcp?.serves(id) === true;
  }

  /** Returns the holders of the names that may be repeated, by {@link keyOf}. */
  async #search(scope: Scope): Promise<Map<string, LocatedAllocation[]>> {
    const { visibility, random } = this.#sources;
    const { hashes, surveys } = (this.#parts ??= surveyorOf(Math.floor(random() * 2 ** 32)));
    const slicer = new TimeSlicer(scope.isAbandoned);

    const all: SurveyPart[] = [];
    let passing = 0;
    for (const network of visibility.ordered(scope)) {
      if (slicer.isDue(GLANCE)) await slicer.pause();
      if ((network.count === 0 && !surveys.has(network)) || !this.#hasDns(network)) continue;
      const parts = await slicer.run(surveys.partsOf(network));
      for (const part of parts) all.push(part);
      if (!surveys.has(network)) passing += parts.length;
    }

    const names = new Map<string, LocatedAllocation[]>();
    let room: number = MAX_ADDRESSES;
    for (const step of hashes.repeated(all, JSON.stringify([scope.tenant, [...(scope.networks ?? [])]]), passing)) {
      if (slicer.isDue(typeof step === 'number' ? step : READ)) await slicer.pause();
      if (typeof step === 'number') continue;
      const [network, allocation] = step;
      const located = { network, allocation };
      const key = keyOf(located);
      if (key === undefined || !visibility.canSeeAllocation(scope, allocation.attributes)) continue;

      const holders = names.get(key) ?? [];
      if (!fits(located, holders)) continue;
      holders.push(located);
      names.set(key, holders);
      if (--room === 0) break;
    }
    return names;
  }
}

/** One VM may have more addresses than are listed for a name, so a second VM fits even if the list is full. */
function fits(located: LocatedAllocation, holders: readonly LocatedAllocation[]): boolean {
  return holders.length < MAX_FOR_NAME || (!hasSeveralVms(holders) && hasSeveralVms([located, ...holders]));
}

function hasSeveralVms(holders: readonly LocatedAllocation[]): boolean {
  return holders.some(({ allocation }) => allocation.vm_id !== holders[0]?.allocation.vm_id);
}

function surveyorOf(seed: number) {
  const hashes = new NameHashes(seed);
  return { hashes, surveys: new Surveys(hashes) };
}

/** A name without a domain is known only in its own network. */
function keyOf({ network, allocation }: LocatedAllocation): string | undefined {
  const name = dnsNameOf(network, allocation);
  return name && `${network.vrf} ${network.settings.meta?.domain === undefined ? network.id : ''} ${name}`;
}
