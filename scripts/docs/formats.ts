import { NAME_RULE, VM_ID_RULE } from '../../src/api/schema.ts';
import { TAG_VALUE_RULE } from '../../src/api/schemas/networks.ts';
import { VRF_RULE } from '../../src/base/net/vrf.ts';
import { plain, table } from './markdown.ts';

/** Long rules that many fields share. The API index states each rule, and the fields link to it. */
const FORMATS = [
  { name: 'VM ID', rule: VM_ID_RULE },
  { name: 'name', rule: NAME_RULE },
  { name: 'VRF name', rule: `the name of a VRF: ${VRF_RULE}` },
  { name: 'tag value', rule: TAG_VALUE_RULE },
] as const;

export function formatsTable(): string {
  return table(
    ['format', 'rule'],
    FORMATS.map(({ name, rule }) => [name, plain(rule)]),
  );
}

/** Replaces each shared rule in the Markdown of an area's page with a link. */
export function withFormatLinks(markdown: string): string {
  return FORMATS.reduce(
    (text, { name, rule }) => text.replaceAll(plain(rule), `a [${name}](../api.md#formats)`),
    markdown,
  );
}
