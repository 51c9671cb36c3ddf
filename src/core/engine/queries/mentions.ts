import { parseAddress } from '../../../base/net/address.ts';
import { lastAddress, overlaps } from '../../../base/net/cidr.ts';
import { readCidr, readPartOfAddress } from '../../../base/net/search-text.ts';
import type { Allocation } from '../../pool/allocation/allocation.ts';
import type { Metadata } from '../../pool/network/metadata.ts';
import type { Block } from '../../pool/tree/tree.ts';

/** Returns a predicate that tells whether a network or container matches a search text. */
export function blockTest(text: string): (block: Block) => boolean {
  const address = parseAddress(text);
  const cidr = address
    ? { family: address.family, base: address.value, prefixLength: address.family === 4 ? 32 : 128 }
    : readCidr(text)?.cidr;
  if (cidr) return (block) => overlaps(block.cidr, cidr);
  const folded = text.toLowerCase();
  const ranges = readPartOfAddress(text);
  return (block) => {
    const { family, base } = block.cidr;
    if (
      ranges.some((range) => range.family === family && range.last >= base && range.first <= lastAddress(block.cidr))
    ) {
      return true;
    }
    return block.cidrText.includes(folded) || mentionsBlock(block, folded);
  };
}

/** Whether a text of a network or container, other than its CIDR, contains a search text. @param folded in lower case */
export function mentionsBlock(block: Block, folded: string): boolean {
  const { meta } = block.settings;
  if (block.id.toLowerCase().includes(folded) || isDescribedBy(block, folded)) return true;
  return meta !== undefined && (namesVlan(folded, meta.vlan) || hasText(textsOfMetadata(meta), folded));
}

/** Whether a text is `20`, `vlan 20`, or the word `vlan` of such a search. A part of the number would find too many networks. */
function namesVlan(folded: string, vlan: number | undefined): boolean {
  return vlan !== undefined && (folded === 'vlan' || folded.replace(/^vlan ?/, '') === String(vlan));
}

/** Whether the name, the description, or a tag contains a text. @param folded the text in lower case */
function isDescribedBy({ settings: { name, description, tags } }: Block, folded: string): boolean {
  if (name?.toLowerCase().includes(folded) === true) return true;
  if (description?.toLowerCase().includes(folded) === true) return true;
  return tags?.some((tag) => tag.toLowerCase().includes(folded)) ?? false;
}

function hasText(texts: Iterable<string | undefined>, folded: string): boolean {
  for (const text of texts) if (text?.toLowerCase().includes(folded)) return true;
  return false;
}

/** Whether a search for a text finds an allocation. @param folded in lower case */
export function mentions(allocation: Allocation, folded: string): boolean {
  return hasText(textsOf(allocation), folded);
}

function textsOf({ vm_id, nic, attributes }: Allocation): (string | undefined)[] {
  const { hostname, description, mac, host, linked_uuid, tags = [], meta } = attributes;
  const plain = [vm_id, nic, hostname, description, mac, host, linked_uuid, ...tags];
  return meta ? [...plain, ...textsOfMetadata(meta), ...(meta.aliases ?? [])] : plain;
}

function* textsOfMetadata(meta: Metadata): Generator<string> {
  for (const value of Object.values(meta)) if (typeof value === 'string') yield value;
  for (const [key, value] of Object.entries(meta.labels ?? {})) yield `${key}=${value}`;
}
