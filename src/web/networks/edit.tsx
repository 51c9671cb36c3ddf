import { useState } from 'preact/hooks';
import type { Network, NetworkChange } from '../../client/client.ts';
import { listOf } from '../access/limits.tsx';
import { Command, Dialog, Field } from '../parts.tsx';
import type { FormProps } from './forms.tsx';

/** What the fields of the form hold. */
type Texts = Readonly<Record<'name' | 'description' | 'tags' | 'vlan' | 'dns_servers' | 'labels' | 'pools', string>>;

/** Changes the settings of a network. Only what is typed is sent, so that what others change meanwhile stays. */
export function EditNetwork({ client, network, onClose }: FormProps) {
  const [typed, setTyped] = useState<Partial<Texts>>({});
  const texts = { ...textsOf(network), ...typed };
  const bind = (name: keyof Texts) => ({
    value: texts[name],
    onInput: (text: string) => setTyped((before) => ({ ...before, [name]: text })),
  });
  const body = changeOf(typed, network);
  const save = async () => Object.keys(body).length > 0 && client.networks.update(network.id, body);
  return (
    <Dialog title={`Edit ${network.cidr}`} action="Save" onClose={onClose} onSubmit={save}>
      <div class="pairs">
        <Field label="Name" {...bind('name')} />
        <Field label="VLAN" {...bind('vlan')} placeholder="1 to 4094" />
      </div>
      <Field label="Description" {...bind('description')} />
      <Field label="Tags" {...bind('tags')} placeholder="web, rack-7" />
      <Field label="DNS servers" {...bind('dns_servers')} placeholder="10.0.0.53, 10.0.1.53" />
      <Lines label="Labels" {...bind('labels')} example="team=web" />
      {network.kind === 'network' && <Lines label="Pools" {...bind('pools')} example="dhcp=10.1.0.100-10.1.0.199" />}
      <Command method="PATCH" path={`/api/v1/networks/${network.id}`} body={body} />
    </Dialog>
  );
}

interface LinesProps {
  readonly label: string;
  readonly value: string;
  readonly example: string;
  readonly onInput: (text: string) => void;
}

/** A field with a pair on each line: a comma may be part of a value. */
function Lines({ label, value, example, onInput }: LinesProps) {
  return (
    <label class="field">
      <span>{label}, one on each line</span>
      <textarea
        rows={2}
        spellcheck={false}
        placeholder={example}
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
    </label>
  );
}

function textsOf({ name, description, tags, vlan, dns_servers = [], labels = {}, pools = [] }: Network): Texts {
  return {
    name,
    description,
    tags: tags.join(', '),
    vlan: String(vlan ?? ''),
    dns_servers: dns_servers.join(', '),
    labels: Object.entries(labels)
      .map((pair) => pair.join('='))
      .join('\n'),
    pools: pools.map((pool) => `${pool.name}=${pool.range}`).join('\n'),
  };
}

function changeOf(
  { tags, vlan, dns_servers, labels, pools, ...plain }: Partial<Texts>,
  network: Network,
): NetworkChange {
  // A request replaces all pools, so each takes along the settings that the form does not show.
  const poolOf = ([name, range]: Pair) => ({ ...network.pools?.find((pool) => pool.name === name), name, range });
  return {
    ...plain,
    ...(tags !== undefined && { tags: listOf(tags) }),
    // NaN would be sent as null, which clears the VLAN. The service refuses 0, and names the rule.
    ...(vlan !== undefined && { vlan: vlan.trim() === '' ? null : Number(vlan) || 0 }),
    ...(dns_servers !== undefined && { dns_servers: listOf(dns_servers) }),
    ...(labels !== undefined && { labels: Object.fromEntries(parsePairs(labels)) }),
    ...(pools !== undefined && { pools: parsePairs(pools).map(poolOf) }),
  };
}

type Pair = readonly [key: string, value: string];

function parsePairs(text: string): Pair[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => {
    const [key = '', value = ''] = line.split(/=(.*)/);
    return [key.trim(), value.trim()];
  });
}
