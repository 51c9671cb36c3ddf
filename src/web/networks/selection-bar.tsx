import { useState } from 'preact/hooks';
import type { Client, ListedNetwork } from '../../client/client.ts';
import { BulkEdit, Delete, Drain } from './bulk.tsx';
import { Split } from './carve.tsx';
import type { NetworkSelection } from './selection.ts';

/** The checkbox that selects a network's row. */
export function Pick({
  network,
  selection,
}: {
  readonly network: ListedNetwork;
  readonly selection: NetworkSelection;
}) {
  if (!selection.canChange) return null;
  return (
    <input
      type="checkbox"
      aria-label={`Select ${network.cidr}`}
      checked={selection.networks.has(network.id)}
      onChange={() => selection.toggle(network)}
    />
  );
}

/** The bar of actions for the selected networks. */
export function SelectionBar({ client, selection }: { readonly client: Client; readonly selection: NetworkSelection }) {
  const [form, setForm] = useState<'edit' | 'drain' | 'split' | 'delete'>();
  const networks = [...selection.networks.values()];
  const [first] = networks;
  if (!first) return null;

  const props = { client, networks, onClose: () => setForm(undefined) };
  return (
    <>
      <div class="picked" role="group" aria-label="Selected networks">
        <strong>{networks.length} selected</strong>
        <button class="plain" onClick={selection.clear}>
          Clear
        </button>
        <button onClick={() => setForm('edit')}>Edit</button>
        <button onClick={() => setForm('drain')}>Drain</button>
        {networks.length === 1 && first.kind === 'network' && <button onClick={() => setForm('split')}>Split</button>}
        <button class="danger" onClick={() => setForm('delete')}>
          Delete
        </button>
      </div>
      {form === 'edit' && <BulkEdit {...props} />}
      {form === 'drain' && <Drain {...props} />}
      {form === 'delete' && <Delete {...props} onDone={selection.clear} />}
      {form === 'split' && <Split client={client} network={first} onClose={props.onClose} onDone={selection.clear} />}
    </>
  );
}
