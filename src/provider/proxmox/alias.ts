// The alias of a vnet is the only free text in SDN. That of a vnet which ippool creates has the name, the CIDR, and the tags of its
// subnet: `web (10.1.0.0/24 ippool=MARK team=shop)`. Vnets keep it, so its form never changes.
import { MARK_TAG } from '../../drift/action.ts';
import type { Tags } from '../tags.ts';

export interface Alias {
  readonly name: string;
  /** Of the subnet that has the tags. One that somebody adds to the vnet is not ours. */
  readonly cidr?: string;
  readonly tags?: Tags;
}

/** Characters. */
export const MAX_ALIAS = 256;

const OWN = new RegExp(String.raw`^(.+) \((\S+) (${MARK_TAG}=[^()]+)\)$`);

/** Any text is an alias: that of another vnet is only a name. */
export function parseAlias(text: string): Alias {
  const [, name, cidr, words] = OWN.exec(text) ?? [];
  if (!name || !cidr || !words) return { name: text };
  const pairs = [...words.matchAll(/([^ =]+)=(\S*)/g)].map(([, key = '', value = '']) => [key, value] as const);
  return { name, cidr, tags: Object.fromEntries(pairs) };
}

/** The tags include the mark. Neither they nor the name may have parentheses, and the tags no spaces. */
export function formatAlias({ name, cidr, tags: { [MARK_TAG]: mark, ...tags } = {} }: Alias): string {
  const words = Object.entries(tags).map(([key, value]) => `${key}=${value}`);
  return `${name} (${[cidr, `${MARK_TAG}=${mark}`, ...words].join(' ')})`;
}
