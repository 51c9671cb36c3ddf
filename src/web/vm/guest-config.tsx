import { useRef, useState } from 'preact/hooks';
import { CONFIG_FORMATS, type ConfigFormat } from '../../api/config-formats.ts';
import { Client, type Vm } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Panel } from '../overview/panels.tsx';
import type { PageProps } from '../page.ts';
import { Command, Pending, Select } from '../parts.tsx';
import { changeQuery } from '../table/filter-bar.tsx';

const FORMATS = {
  'cloud-init': 'cloud-init network-config',
  'meta-data': 'cloud-init meta-data',
  netplan: 'Netplan',
  networkd: 'systemd-networkd',
  'kernel-ip': 'Kernel command line',
  proxmox: 'Proxmox ipconfig',
  firecracker: 'Firecracker',
  env: 'Shell variables',
} as const satisfies Record<ConfigFormat, string>;

/** The network configuration of a VM's guest, in the format that the URL selects. */
export function GuestConfig({ client, route, vm }: PageProps & { readonly vm: Vm }) {
  // cloud-init finds a NIC by its MAC or its name.
  const usual = vm.nics.every(({ name, mac }) => name !== '' || mac !== null) ? 'cloud-init' : 'env';
  const format = CONFIG_FORMATS.find((each) => each === route.query.get('format')) ?? usual;
  const load = async () => {
    const warnings: string[] = [];
    // Only a client of its own can tell which response a warning belongs to.
    const { vms } = new Client({ server: client.server, onWarning: (text) => warnings.push(text) });
    return { format, warnings, text: await vms.config(vm.vm_id, format) };
  };
  const { value, error } = useLoaded(undefined, load, [format, JSON.stringify(vm)]);
  const config = error === undefined && value?.format === format ? value : undefined;
  const code = useRef<HTMLPreElement>(null);
  const [copied, setCopied] = useState<string>();
  const copy = async (text: string) => {
    if (code.current) getSelection()?.selectAllChildren(code.current);
    // Over plain HTTP there is no clipboard, and the text stays selected for Ctrl-C.
    if (!isSecureContext) return;
    await navigator.clipboard.writeText(text);
    setCopied(text);
  };
  return (
    <Panel title="Guest configuration" look="guest-config">
      <div class="tools">
        <Select
          label="Format"
          value={format}
          options={FORMATS}
          onChange={(next) => changeQuery(route.query, { format: next })}
        />
        <button type="button" disabled={!config} onClick={() => config && void copy(config.text)}>
          {config && copied === config.text ? 'Copied' : 'Copy'}
        </button>
      </div>
      {config?.warnings.map((text) => (
        <p key={text} class="outcome text">
          {text}
        </p>
      ))}
      {config ? (
        <pre class="address" ref={code}>
          {config.text}
        </pre>
      ) : (
        <Pending error={error} />
      )}
      <Command path={`/api/v1/vms/${encodeURIComponent(vm.vm_id)}/config?format=${format}`} />
    </Panel>
  );
}
