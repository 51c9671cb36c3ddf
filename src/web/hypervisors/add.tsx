import { useState } from 'preact/hooks';
import { joinCommand, USUAL_BRIDGES } from '../../api/joining/join-command.ts';
import { isLoopbackUrl } from '../../api/joining/join-secret.ts';
import type { NewJoinSecret } from '../../api/schemas/joining.ts';
import type { Client } from '../../client/client.ts';
import { listOf } from '../settings/setting.ts';
import { CommandText, CopyButton, CurlCommand, Dialog, Dropdown, Field } from '../parts.tsx';
import { useStore } from '../store.ts';

/** Creates a join secret, and shows the line to run on the new host. */
export function AddHypervisor({ client, onClose }: { readonly client: Client; readonly onClose: () => void }) {
  const store = useStore();
  const [name, setName] = useState('');
  const [networks, setNetworks] = useState('');
  const [hypervisor, setHypervisor] = useState<keyof typeof USUAL_BRIDGES>('libvirt');
  const [bridge, setBridge] = useState('');
  const [urls, setUrls] = useState('');
  const body = {
    ...(listOf(networks).length > 0 && { networks: listOf(networks) }),
    ...(listOf(urls).length > 0 && { urls: listOf(urls) }),
  };

  const add = async () => {
    const added = await client.hosts.add(name.trim(), body);
    const line = joinCommand(body, added, hypervisor, bridge.trim() || undefined);
    store.showSecret(`Run this as root on ${added.host}`, <JoinLine added={added} line={line} />);
  };

  return (
    <Dialog
      title="Add hypervisor"
      action="Create command"
      isReady={name.trim() !== ''}
      onClose={onClose}
      onSubmit={add}
    >
      <Field
        name="host"
        label="Name"
        value={name}
        onInput={setName}
        placeholder="hv2"
        hint={hypervisor === 'proxmox' ? 'The name of the node in Proxmox VE.' : undefined}
        isRequired
      />
      <Field
        name="networks"
        label="Networks"
        value={networks}
        onInput={setNetworks}
        placeholder="lan, 10.1.0.0/24"
        hint="The networks of its VMs. Optional for a hypervisor that joins again."
      />
      <div class="pairs">
        <Dropdown
          label="Type"
          value={hypervisor}
          options={{ libvirt: 'libvirt', proxmox: 'Proxmox VE' }}
          onChange={setHypervisor}
        />
        <Field label="Bridge" value={bridge} onInput={setBridge} placeholder={USUAL_BRIDGES[hypervisor]} />
      </div>
      <Field
        name="urls"
        label="Service URLs"
        value={urls}
        onInput={setUrls}
        placeholder="automatic"
        hint="Needed only behind a proxy or NAT. For a cluster, enter one per node."
      />
      <CurlCommand
        method="POST"
        path={`/api/v1/hosts/${encodeURIComponent(name.trim() || 'NAME')}/join-secret`}
        body={body}
      />
    </Dialog>
  );
}

function JoinLine({ added, line }: { readonly added: NewJoinSecret; readonly line: string }) {
  return (
    <>
      <div class="secret">
        <CommandText text={line} />
        <CopyButton text={line} />
        <p class="hint">
          It works on one machine, within an hour, and is not shown again. To withdraw it, revoke the token{' '}
          {added.token}.
        </p>
      </div>
      <p>The hypervisor will connect to {added.urls.join(' or ')}.</p>
      {added.urls.every(isLoopbackUrl) && (
        <p class="caution">
          <span>
            That works only on the service's own machine. For another one, first run <code>ippool setup server</code>,
            and then add the hypervisor again.
          </span>
        </p>
      )}
      <p>
        Add <code>--dry-run</code> first to check the addresses that its existing VMs will keep.
      </p>
      {added.fingerprint === null && (
        <p>
          Add <code>--cacert FILE</code> unless the service's certificate is from a public CA.
        </p>
      )}
    </>
  );
}
