import { userLabelsOf } from '../../../../core/own-labels.ts';
import { formatAddress, parseAddress } from '../../../../base/net/address.ts';
import { firstHost, overlaps, parseCidr } from '../../../../base/net/cidr.ts';
import { isAwaited } from '../realizations/realization.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import type { Observation } from '../../../observed/resource.ts';
import type { DesiredBlock } from '../../../observed/desired.ts';
import type { Difference, DiffInput } from './drift.ts';
import { candidateNamesOf, labelsOf } from './naming.ts';
import { toName } from '../../../observed/names.ts';

/** A link whose block exists. */
export interface Linked {
  readonly link: ResourceLink;
  readonly block: DesiredBlock;
}

const CORRECT = ['correct'] as const;
const LINK = ['link'] as const;

/** The tests that match a CIDR with a block, from the strictest to the loosest. */
const FITS: readonly ((text: string, block: DesiredBlock) => boolean)[] = [
  (text, block) => text === block.cidrText,
  (text, block) => {
    const cidr = parseCidr(text);
    return cidr !== undefined && overlaps(cidr, block.cidr);
  },
  (text, block) => parseCidr(text)?.family === block.cidr.family,
];

/** Pairs each link with its block, and drops the links whose block no longer exists. */
export function resolveLinks({ desired }: DiffInput, links: readonly ResourceLink[]): Linked[] {
  const linked: Linked[] = [];
  for (const link of links) {
    const block = desired.find(link.block);
    if (block) linked.push({ link, block });
  }
  return linked;
}

/** Returns the linked block that corresponds to each CIDR of an observation, or undefined for a CIDR without a block. */
export function pairCidrs(cidrs: readonly string[], linked: readonly Linked[]): readonly (Linked | undefined)[] {
  if (linked.length === 0) return linked;
  if (cidrs.length === 1 && linked.length === 1 && linked[0]?.block.cidrText === cidrs[0]) return linked; // the usual case
  const pairs: (Linked | undefined)[] = cidrs.map(() => undefined);
  const rest = [...linked];
  for (const fits of FITS) {
    cidrs.forEach((text, index) => {
      const at = pairs[index] ? -1 : rest.findIndex(({ block }) => fits(text, block));
      if (at >= 0) [pairs[index]] = rest.splice(at, 1);
    });
  }
  return pairs;
}

/** Returns the differences between a block and the observed CIDR that it is linked to. */
export function compareLinked(
  input: DiffInput,
  observation: Observation,
  subject: string,
  linked: Linked,
): Difference[] {
  const { block, link } = linked;
  // A listing from the time of creation may show the subnet half finished, for example without its tags.
  if (link.is_new && isAwaited(input.observed, link)) return [];

  const kinds: Difference['kind'][] = subject === block.cidrText ? [] : ['cidr_mismatch'];
  const details: Difference['kind'][] = [];
  if (isElsewhere(block, observation)) details.push('moved');
  if (!link.is_range && hasOtherName(block, observation, subject)) details.push('name_mismatch');
  if (!link.is_range && hasOtherLabels(linked, observation)) details.push('tag_mismatch');
  if (details.length > 0 && isDescribedBy(input, link)) kinds.push(...details);
  const differences = kinds.map((kind): Difference => {
    const remedies = kind === 'cidr_mismatch' ? (['correct', 'unlink'] as const) : CORRECT;
    return { kind, vrf: block.vrf, subject, remedies, observation, block, link };
  });

  const reserved = subject === block.cidrText ? findFreeReserved(input, observation, block) : undefined;
  if (reserved !== undefined) {
    differences.push({
      kind: 'in_use_but_free',
      vrf: block.vrf,
      subject: reserved,
      remedies: LINK,
      observation,
      block,
      link,
    });
  }

  return differences;
}

/**
 * Returns an address that the provider reserves but ippool could still allocate. When a network is linked, ippool excludes the provider's
 * gateway, and stops allocating if the provider reserves the whole subnet. Either may change later, and the comparison of addresses does
 * not check reserved addresses.
 */
function findFreeReserved({ desired }: DiffInput, { resource }: Observation, block: DesiredBlock): string | undefined {
  if (resource.kind === 'subnet' && resource.is_reserved) {
    return block.settings.drain ? undefined : formatAddress(block.cidr.family, firstHost(block.cidr));
  }
  const text = resource.kind === 'subnet' && resource.gateway !== block.gatewayText ? resource.gateway : undefined;
  const address = text === undefined ? undefined : parseAddress(text);
  const isOwn = address !== undefined && desired.findNetworkAt(address, block.vrf)?.id === block.id;
  return isOwn && desired.isFree(block, address) ? text : undefined;
}

/**
 * Whether the block's name, labels, and location are compared with this link's resource. If several providers report one block, their names
 * would never agree, so only the oldest link whose resource still exists is used.
 */
function isDescribedBy({ observed, records }: DiffInput, link: ResourceLink): boolean {
  const isThere = (each: ResourceLink) => {
    const observation = observed.find(each.observation);
    return observation !== undefined && observation.stale_since === undefined;
  };
  return records.links.get(link.block)?.find((each) => each === link || isThere(each)) === link;
}

/** Whether the plan names a different account or region than the observation. An unset account or region matches anything. */
export function isElsewhere({ settings: { meta } }: DesiredBlock, { account, region }: Observation): boolean {
  return (meta?.account ?? account) !== account || (region !== '' && (meta?.region ?? region) !== region);
}

function hasOtherName({ settings: { name }, cidrText }: DesiredBlock, observation: Observation, cidr: string): boolean {
  const observed = observation.resource.name;
  if (name === undefined || observed === undefined || name === observed || toName(observed) === undefined) return false;
  return ![cidr, cidrText].some((text) => candidateNamesOf(observation, text).includes(name));
}

function hasOtherLabels({ block, link }: Linked, { resource }: Observation): boolean {
  const { tags = {} } = resource;
  const labels = userLabelsOf(block.settings.meta);
  if (link.tag_names?.some((name) => Object.hasOwn(labels, name) && !Object.hasOwn(tags, name))) return true;
  const isAlike = Object.keys(tags).every((name) => labels[name] === tags[name]);
  return !isAlike && labelsOf(resource).some(([name, value]) => labels[name] !== value);
}
