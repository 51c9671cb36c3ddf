import { DRIFT_KIND_WORDS } from '../../api/wording/drift-words.ts';
import type { DriftFilter } from '../../client/client.ts';
import { NETWORK_FLAG } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import type { Input } from '../parse/input.ts';
import { providerFlag } from './provider-flag.ts';

/** The flags that select drift, to show it or to remedy it. */
export const DRIFT_FILTER_FLAGS: readonly Flag[] = [
  { name: 'kind', kind: 'list', help: `Only these kinds, separated by commas: ${DRIFT_KIND_WORDS.join(', ')}` },
  providerFlag('Only from this provider'),
  { name: 'account', kind: 'text', help: 'Only in this account' },
  { name: 'region', kind: 'text', help: 'Only in this region' },
  { name: 'vrf', kind: 'text', help: 'Only in this VRF' },
  NETWORK_FLAG,
];

export function driftFilterOf(input: Input): DriftFilter {
  const texts = ['provider', 'account', 'region', 'vrf', 'network'].map((name) => [name, input.text(name)] as const);
  return { kind: input.list('kind')?.join(), ...Object.fromEntries(texts) };
}
