import { useState } from 'preact/hooks';
import { auditSentenceOf } from '../audit/sentence.ts';
import type { AuditEntry, Network } from '../../client/client.ts';
import { take } from '../lists.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { ErrorMessage, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { isKnownUser } from '../session.ts';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { settingDifferencesOf } from './differences.ts';
import { LISTED } from './use-changes.ts';

interface ChangesProps extends PageProps {
  readonly network: Network;
  readonly changes: Loaded<AuditEntry[]>;
}

/** Lists the latest changes in a network, with an expandable list of the changes to its settings. */
export function NetworkChanges(props: ChangesProps) {
  const { id: resource } = props.network;
  const [hasSettings, setSettings] = useState(false);
  const { value = [], error } = props.changes;
  return (
    <section>
      <h2>Latest changes</h2>
      <ErrorMessage error={error} />
      <Entries entries={value.slice(0, LISTED)} />
      <p>
        <a href={linkTo('audit', undefined, { resource })}>All changes</a>
      </p>
      <details onToggle={({ currentTarget }) => setSettings(currentTarget.open)}>
        <summary>Changes of the settings</summary>
        {hasSettings && <SettingsChanges {...props} />}
      </details>
    </section>
  );
}

/**
 * Lists the changes to a network's settings. They are rare among the allocations, so the service may read its whole history to find them.
 * They are therefore loaded only when the user expands the list.
 */
function SettingsChanges({ client, live, network: { id: resource } }: ChangesProps) {
  const listed = (action: string) => take(client.audit({ resource, action, limit: LISTED + 1 }));
  const load = async () => {
    const [updates, added] = await Promise.all([listed('network_updated'), listed('network_added')]);
    return updates.length > LISTED ? updates : [...updates, ...added];
  };
  const { value = [], error } = useLoaded(
    live,
    load,
    [client, resource],
    ({ network_id, type }) => network_id === resource && type.startsWith('network_'),
  );
  return (
    <>
      <ErrorMessage error={error} />
      <Entries entries={value} hasDifferences />
      {value[LISTED]?.action === 'network_updated' && <p class="hint">Only the last {value.length} are shown.</p>}
    </>
  );
}

/** @param props.hasDifferences whether to compare each entry with the next in the list, which must hold the previous settings */
function Entries(props: { readonly entries: readonly AuditEntry[]; readonly hasDifferences?: boolean }) {
  const { entries, hasDifferences = false } = props;
  return (
    <ol class="changes">
      {entries.map((entry, index) => (
        <li key={entry.id}>
          <LocalTime at={entry.timestamp} /> <span class="text">{auditSentenceOf(entry)}</span>{' '}
          {isKnownUser(entry.user) && <small>{entry.user}</small>}
          {hasDifferences && <Differences entry={entry} before={entries[index + 1]} />}
        </li>
      ))}
    </ol>
  );
}

/** @param props.before the previous entry that records the settings, if it is known */
function Differences({ entry, before }: { readonly entry: AuditEntry; readonly before: AuditEntry | undefined }) {
  if (entry.action !== 'network_updated' || !before) return null;
  return (
    <ul class="differences">
      {settingDifferencesOf(before.details, entry.details).map(({ name, before: old, after }) => (
        <li key={name} class="text">
          {fieldLabelOf(name)}: <del>{old}</del> → <ins>{after}</ins>
        </li>
      ))}
    </ul>
  );
}
