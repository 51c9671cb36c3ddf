// Finds the VMs that share a DNS name, as the rule `duplicate_name` of `ippool check` does.
import { SetMap } from '../../../base/collections/set-map.ts';
import { dnsNameOf, NameHashes } from '../../checks/name-hashes.ts';
import { isMeantToBeShared } from '../../checks/intended-names.ts';
import { type SurveyPart, Surveys } from '../../checks/survey.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { RecentResults } from './recent.ts';
import type { Sources } from './subject.ts';

/** The maximum number of addresses that are remembered in all. */
const MAX_ADDRESSES = 100_000;
/** The maximum for one name. */
const MAX_FOR_NAME = 100;
/** The cost of reading one allocation, in steps of the time slicer. */
const READ = 8;

type Places = SetMap<string, { readonly network: Network; readonly offset: bigint }>;

/** An index of the repeated names in the networks that have DNS. After the first search, it rereads only what has changed. */
export class SharedNames {
  readonly #sources: Sources;
  readonly #recent: RecentResults<Places>;
  #parts: { readonly hashes: NameHashes; readonly surveys: Surveys } | undefined;

  constructor(sources: Sources) {
    this.#sources = sources;
    this.#recent = new RecentResults(sources, (scope) => this.#search(scope));
  }

  /** Returns the addresses that have the same DNS name as this one, including itself. Empty if the name is known to be unique. */
  async holdersOf(scope: Scope, located: LocatedAllocation): Promise<LocatedAllocation[]> {
    const key = keyOf(located);
    if (key === undefined || !this.#hasDns(located.network)) return [];
    return this.#current(scope, await this.#recent.of(scope), key);
  }

  /** Returns the addresses of each name that several VMs share by accident. */
  async all(scope: Scope): Promise<LocatedAllocation[][]> {
    const places = await this.#recent.of(scope);
    const found: LocatedAllocation[][] = [];
    const visit = (key: string) => {
      const holders = this.#current(scope, places, key);
      const hasSeveralVms = holders.some(({ allocation }) => allocation.vm_id !== holders[0]?.allocation.vm_id);
      if (hasSeveralVms && !holders.every(isMeantToBeShared)) found.push(holders);
    };
    await new TimeSlicer(scope.isAbandoned).each(places.keys(), visit, 10 * READ);
    return found;
  }

  /** The index may be some seconds old, so it only tells where to look. */
  #current(scope: Scope, places: Places, key: string): LocatedAllocation[] {
    return places.get(key).flatMap(({ network, offset }) => {
      const allocation = network.byOffset(offset);
      const isVisible = allocation && this.#sources.visibility.canSeeAllocation(scope, allocation.attributes);
      return isVisible && keyOf({ network, allocation }) === key ? { network, allocation } : [];
    });
  }

  #hasDns({ id, settings }: Network): boolean {
    const { hosts, localDhcp } = this.#sources;
    return settings.meta?.domain !== undefined || hosts.isServed(id) || localDhcp?.serves(id) === true;
  }

  async #search(scope: Scope): Promise<Places> {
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

    const places: Places = new SetMap();
    let room: number = MAX_ADDRESSES;
    for (const step of hashes.repeated(all, JSON.stringify([scope.tenant, [...(scope.networks ?? [])]]), passing)) {
      if (slicer.isDue(typeof step === 'number' ? step : READ)) await slicer.pause();
      if (typeof step === 'number') continue;
      const [network, allocation] = step;
      const key = keyOf({ network, allocation });
      if (key === undefined || places.count(key) === MAX_FOR_NAME) continue;
      places.add(key, { network, offset: allocation.offset });
      if (--room === 0) break;
    }
    return places;
  }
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
