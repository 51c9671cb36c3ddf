import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { AuditEntry, Client } from '../../client/client.ts';
import { auditSentenceOf } from './sentence.ts';
import { useLoaded } from '../live.ts';
import { formatSetting, settingDifferencesOf } from '../network/differences.ts';
import { ErrorMessage } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';

type Facts = Readonly<Record<string, unknown>>;

/** For each kind of update, the actions whose audit entries record all settings. The latest earlier one supplies the old values. */
const EARLIER: Readonly<Record<string, readonly string[]>> = {
  network_updated: ['network_updated', 'network_added'],
  container_updated: ['container_updated', 'container_added'],
  ip_updated: ['ip_updated', 'ip_adopted', 'ip_allocated'],
  ip_adopted: ['ip_updated', 'ip_adopted', 'ip_allocated'],
  account_set: ['account_set'],
  tenant_set: ['tenant_set'],
};
/** How many entries are loaded to find the previous one. One is not enough, because several may share the same millisecond. */
const NEAR = 20;

interface ChangeProps {
  readonly client: Client;
  readonly entry: AuditEntry;
}

/** Shows an audit entry as a sentence, with a link to the changed object and expandable details. */
export function AuditChange({ client, entry }: ChangeProps) {
  const [isOpen, setOpen] = useState(false);
  const { resource, action, details } = entry;
  const [before = '', ...after] = auditSentenceOf(entry).split(resource);
  const link = linkOf(entry);
  return (
    <>
      {before}
      {after.length > 0 && (link === undefined ? resource : <a href={link}>{resource}</a>)}
      {after.join(resource)}{' '}
      {Object.keys(factsOf(details)).length > 0 && (
        <details class="change" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
          <summary>{action in EARLIER ? 'Before and after' : 'Details'}</summary>
          {isOpen && <Details client={client} entry={entry} />}
        </details>
      )}
    </>
  );
}

function linkOf({ action, resource, details: { network } }: AuditEntry): string | undefined {
  if (action.startsWith('ip_')) return linkTo('allocations', undefined, { text: resource.split('-')[0] ?? '' });
  return typeof network === 'string' && !action.endsWith('_removed') ? linkTo('networks', network) : undefined;
}

/** Shows the old and new value of each changed setting, or all of the entry's details if the old values are unknown. */
function Details({ client, entry }: ChangeProps) {
  const { value, error } = useLoaded(undefined, () => entryBefore(client, entry), [client, entry.id]);
  if (!value) return <ErrorMessage error={error} />;
  const [old] = value;
  const rows = old
    ? settingDifferencesOf(old.details, entry.details).map(({ name, before, after }) => (
        <Fact key={name} name={name}>
          <del>{before}</del> → <ins>{after}</ins>
        </Fact>
      ))
    : Object.entries(factsOf(entry.details)).map(([name, fact]) => (
        <Fact key={name} name={name}>
          {formatSetting(fact)}
        </Fact>
      ));
  return rows.length === 0 ? <p class="hint">No setting differs from before.</p> : <dl class="facts">{rows}</dl>;
}

function Fact({ name, children }: { readonly name: string; readonly children: ComponentChildren }) {
  return (
    <div>
      <dt>{fieldLabelOf(name)}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** Finds the latest earlier entry that records all settings of the same object. Returns a list with that entry, or an empty list. */
async function entryBefore(client: Client, entry: AuditEntry): Promise<AuditEntry[]> {
  const { action, id, resource, timestamp: until, details } = entry;
  const { network, vrf } = details as Readonly<Record<string, string | undefined>>;
  const of = action.startsWith('ip_') ? { resource, vrf } : { resource: network ?? resource };
  const found = await Promise.all(
    (EARLIER[action] ?? []).map(async (earlier) => {
      const { rows } = await client.auditPage({ ...of, action: earlier, until, limit: NEAR });
      return rows[rows.findIndex((row) => row.id === id) + 1];
    }),
  );
  const all = found.filter((row) => row !== undefined);
  return all.sort((a, b) => (a.timestamp < b.timestamp ? 1 : -1)).slice(0, 1);
}

/** Flattens metadata into the other settings, as the rest of the API does. Omits empty values and fields that the sentence shows. */
function factsOf({ network: _, vrf: __, ip: ___, changed: ____, meta, ...facts }: Facts): Facts {
  const all = { ...facts, ...(meta as Facts | undefined) };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => formatSetting(value) !== 'none'));
}
