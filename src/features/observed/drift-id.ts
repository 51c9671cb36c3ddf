import type { DesiredBlock } from './desired.ts';
import { shortDigestOf } from '../../base/collections/short-digest.ts';
import type { DriftKind } from './kind.ts';
import type { ResourceLink } from './records/events.ts';
import type { Observation } from './resource.ts';

/** The fields of a drift that determine its ID. */
interface Identified {
  readonly kind: DriftKind;
  readonly subject: string;
  readonly observation?: Observation | undefined;
  readonly block?: DesiredBlock | undefined;
  readonly link?: ResourceLink | undefined;
}

export function driftIdOf(difference: Identified): string {
  // Use join(), because a concatenated string keeps its parts alive, which takes several times the memory.
  return ['drift-', shortDigestOf(`${difference.kind} ${identityOf(difference)}`)].join('');
}

/**
 * Returns the text that, together with the kind, determines a drift's ID. The text does not depend on which provider reports an address,
 * or on the current CIDR of a linked resource.
 */
function identityOf({ kind, subject, observation, block, link }: Identified): string {
  if (kind === 'default_network') return observation?.key ?? '';
  if (kind === 'missing') return block?.id ?? '';
  if (!subject.includes('/') && observation?.resource.kind !== 'subnet') return `${block?.id ?? ''} ${subject}`;
  return `${observation?.key ?? ''} ${link?.block ?? subject}`;
}
