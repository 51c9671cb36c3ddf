/*
 * The provider for OpenStack Neutron. `Keystone` gets tokens with the variables from credentials.ts and sends the requests, and `Neutron`
 * pages through the collections of one region. This file chooses the projects and the token for each, steps.ts builds the listings, and
 * resources.ts translates the items. writer.ts creates, tags, and deletes subnets.
 */

import type { Location, Resource } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ListingPage, ListingRequest, Provider } from '../provider.ts';
import { type ListingStep, pagesOf } from '../steps.ts';
import type { Keystone } from './keystone.ts';
import { Neutron } from './neutron.ts';
import { ACCOUNT_PREFIX, addressSteps, neutronNetworkSteps, subnetSteps } from './steps.ts';
import { type Allocator, neutronWriter } from './writer.ts';

export interface NeutronSelection {
  /** The regions to read. The default is OS_REGION_NAME, or else all regions. */
  readonly regions: readonly string[] | undefined;
  /** Project names or IDs. The default is all projects that the credentials may read, plus the owners of the networks that they can see. */
  readonly projects: readonly string[] | undefined;
}

/** The networks of OpenStack. Each project is an account. */
export function neutronProvider(keystone: Keystone, selection: NeutronSelection, allocator: Allocator): Provider {
  async function readRegions(signal: AbortSignal): Promise<readonly string[]> {
    const { region, neutronUrls } = await keystone.session(signal);
    return selection.regions ?? (region === undefined ? [...neutronUrls.keys()].sort() : [region]);
  }

  /**
   * Returns the selected projects. A project has no name if it is known only as the owner of a visible network, such as a shared network or
   * one that a deleted project left behind.
   */
  async function readProjects(signal: AbortSignal): Promise<{ id: string; name?: string }[]> {
    const readable = await keystone.projects(signal);
    const projects = new Map<string, { id: string; name?: string }>(readable.map((each) => [each.id, each]));
    const find = (wanted: string) => [...projects.values()].filter(({ id, name }) => id === wanted || name === wanted);

    if (selection.projects?.some((wanted) => find(wanted).length === 0) ?? true) {
      for (const region of await readRegions(signal)) {
        const networks = await (await Neutron.in(region, keystone, undefined, signal)).all('networks', {});
        for (const { project_id: id } of networks) if (id && !projects.has(id)) projects.set(id, { id });
      }
    }

    const absent = selection.projects?.find((wanted) => find(wanted).length === 0);
    if (absent !== undefined) {
      throw new ProviderError(
        'denied',
        `The project ${absent} is not visible to the credentials: add a role, or correct settings.projects`,
      );
    }

    return [...new Set(selection.projects?.flatMap(find) ?? projects.values())].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** The IDs of the selected projects in which the credentials see everything. */
  async function readListed(signal: AbortSignal): Promise<string[]> {
    const isSelected = (text: string) => selection.projects?.includes(text) ?? true;
    return (await keystone.projects(signal)).flatMap(({ id, name }) => (isSelected(id) || isSelected(name) ? id : []));
  }

  /** Connects to Neutron with the token that sees the most of a project. */
  async function connect({ account, region }: Location, signal: AbortSignal) {
    const project = account.slice(ACCOUNT_PREFIX.length);
    const session = await keystone.session(signal);
    const isCovered = session.isAdmin || session.project.id === project;
    const hasRole = isCovered || (await keystone.projects(signal)).some(({ id }) => id === project);
    const neutron = await Neutron.in(region, keystone, hasRole && !isCovered ? project : undefined, signal);
    return { neutron, project, hasRole };
  }

  async function* list<R extends Resource>(
    stepsOf: (neutron: Neutron, project: string) => ListingStep<R>[],
    listing: ListingRequest,
  ): AsyncIterable<ListingPage<R>> {
    const { neutron, project, hasRole } = await connect(listing, listing.signal);
    // Without a role in a project, Neutron silently lists only what that project shares, so the listing is only a sample.
    for await (const page of pagesOf(stepsOf(neutron, project), listing.checkpoint)) {
      yield { ...page, isSample: !hasRole };
    }
  }

  /**
   * Connects for a change. This needs a role in the project, because a subnet would otherwise appear deleted or empty. The settings
   * restrict changes in the same way as listings.
   */
  async function connectToChange(at: Location, signal: AbortSignal) {
    const { neutron, project, hasRole } = await connect(at, signal);
    const isSelected =
      (await readRegions(signal)).includes(at.region) &&
      (!selection.projects || (await readProjects(signal)).some(({ id }) => id === project));
    if (hasRole && isSelected) return { neutron, project };

    const remedy = isSelected
      ? 'give the credentials the member role in that project'
      : 'correct settings.projects or settings.regions';
    throw new ProviderError('denied', `${at.account} in ${at.region} cannot be changed: ${remedy}`);
  }

  return {
    name: 'neutron',
    capabilities: ['networks', 'subnets', 'addresses'],
    async validate(signal) {
      const { user, project } = await keystone.session(signal);
      const regions = await readRegions(signal);
      for (const region of regions) {
        await (await Neutron.in(region, keystone, undefined, signal)).page('subnets', { project_id: [project.id] });
      }
      const { length } = await readProjects(signal);
      return `${user} in ${project.name}; projects: ${length}, regions: ${regions.join(', ')}`;
    },
    async *accounts(signal) {
      const regions = await readRegions(signal);
      for (const { id, name } of await readProjects(signal)) {
        yield { key: ACCOUNT_PREFIX + id, ...(name && { name }), regions };
      }
    },
    listNetworks: (listing) => list(neutronNetworkSteps, listing),
    listSubnets: (listing) => list(subnetSteps, listing),
    listAddresses: (listing) =>
      list((neutron, project) => addressSteps(neutron, project, () => readListed(listing.signal)), listing),
    writer: neutronWriter(connectToChange, allocator),
  };
}
