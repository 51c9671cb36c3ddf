import { auditText } from '../../api/wording/audit-text.ts';
import { fieldWordsOf } from '../../api/wording/field-labels.ts';
import type { AuditEntry } from '../../client/client.ts';
import { settingWordsOf } from '../network/differences.ts';

type Facts = Readonly<Record<string, unknown>>;

/** Attributes that concern only ippool and its agents. */
const INTERNAL: ReadonlySet<string> = new Set(['epoch', 'allocated_by']);
/** The maximum number of characters of a value in a sentence. The details of the entry show longer values in full. */
const MAX_LENGTH = 60;

const UPDATES: ReadonlySet<string> = new Set(['ip_updated', 'network_updated', 'container_updated']);

/**
 * Returns the API's sentence for an entry, followed by the changes that an update made. The changes are added here because programs parse
 * the API's sentence, so it cannot be extended.
 */
export function auditSentenceOf(entry: Pick<AuditEntry, 'action' | 'resource' | 'details'>): string {
  const { action, details } = entry;
  if (action === 'reservation_removed' && details.reason === 'removed') return auditText({ ...entry, details: {} });
  if (action === 'ip_remembered' && details.cooling_until === undefined) {
    return `Restored the sticky address ${entry.resource}${typeof details.vm_id === 'string' ? ` for ${details.vm_id}` : ''}`;
  }
  const changes = UPDATES.has(action) ? changesText(details) : '';
  return changes === '' ? auditText(entry) : `${auditText(entry)}: ${changes}`;
}

/** What an update has changed, such as `host from hv1 to hv2; description removed`. Empty if its event does not record that. */
function changesText(details: Facts): string {
  const { before, changed } = details as { readonly before?: Facts; readonly changed?: readonly string[] };
  const next = flat(details);
  if (!before) return (changed ?? []).map((name) => changeText(name, undefined, next[name])).join('; ');
  const old = flat(before);
  const names = Object.keys({ ...old, ...('meta' in before && (details.meta as Facts | undefined)) }).filter(
    (name) => !INTERNAL.has(name) && settingWordsOf(old[name]) !== settingWordsOf(next[name]),
  );
  return names.map((name) => changeText(name, old[name], next[name])).join('; ');
}

function flat({ meta, ...facts }: Facts): Facts {
  return { ...facts, ...(meta as Facts | undefined) };
}

function changeText(name: string, before: unknown, after: unknown): string {
  const old = shortened(settingWordsOf(before));
  const next = shortened(settingWordsOf(after));
  if (name === 'migrating_to') return next === '' ? `migration to ${old} ended` : `migration to ${next} began`;
  if (name === 'missing_since') return next === '' ? 'VM found again' : 'VM not found';
  const words = name === 'expires_at' ? 'expiry' : fieldWordsOf(name);
  if (next === '') return `${words} removed`;
  if (old === next) return `${words} changed`;
  return old === '' ? `${words} set to ${next}` : `${words} from ${old} to ${next}`;
}

function shortened(text: string): string {
  const characters = Array.from(text.replaceAll(/\s+/g, ' '));
  return characters.slice(0, MAX_LENGTH).join('') + (characters.length > MAX_LENGTH ? '…' : '');
}
