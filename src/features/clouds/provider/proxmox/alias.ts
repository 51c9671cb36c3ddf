// A vnet's alias is the only free text in SDN. For a vnet that ippool creates, it stores the name, CIDR, and tags of the subnet: `web
// (10.1.0.0/24 ippool=MARK team=shop)`. Existing vnets store this format, so it must never change.
import { MARK_TAG } from '../../drift/action.ts';
import type { ProviderTags } from '../tags.ts';

export interface Alias {
  readonly name: string;
  /** The CIDR of the subnet that the tags belong to. Any other subnet that somebody adds to the vnet is not ours. */
  readonly cidr?: string;
  readonly tags?: ProviderTags;
}

/** The maximum length of an alias, in characters. */
export const MAX_ALIAS = 256;

const OWN = new RegExp(String.raw`^(.+) \((\S+) (${MARK_TAG}=[^()]+)\)$`);

/** Parses an alias. An alias that is not in ippool's format is treated as a plain name. */
export function parseAlias(text: string): Alias {
  const [, name, cidr, words] = OWN.exec(text) ?? [];
  if (!name || !cidr || !words) return { name: text };
  const pairs = [...words.matchAll(/([^ =]+)=(\S*)/g)].map(([, key = '', value = '']) => [key, value] as const);
  return { name, cidr, tags: Object.fromEntries(pairs) };
}

/** Formats an alias. The tags must include the mark. The name and the tags must not contain parentheses, and the tags no spaces. */
export function formatAlias({ name, cidr, tags: { [MARK_TAG]: mark, ...tags } = {} }: Alias): string {
  const words = Object.entries(tags).map(([key, value]) => `${key}=${value}`);
  return `${name} (${[cidr, `${MARK_TAG}=${mark}`, ...words].join(' ')})`;
}
