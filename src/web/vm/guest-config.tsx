import { CONFIG_FORMATS, type ConfigFormat } from '../../api/values/config-formats.ts';
import type { Vm } from '../../client/client.ts';
import { apiErrorOf, warningsOf } from '../../client/response.ts';
import { useLoaded } from '../live.ts';
import { Panel } from '../overview/panels.tsx';
import type { PageProps } from '../page.ts';
import { CopyButton, CurlCommand, Dropdown, Pending } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { fetchFromService } from '../service-fetch.ts';
import { changeQuery } from '../table/filter-bar.tsx';

const FORMATS = {
  'cloud-init': 'cloud-init network-config',
  'cloud-init-routes': 'cloud-init with default routes',
  'meta-data': 'cloud-init meta-data',
  netplan: 'Netplan',
  networkd: 'systemd-networkd',
  'kernel-ip': 'Kernel command line',
  proxmox: 'Proxmox ipconfig',
  firecracker: 'Firecracker',
  env: 'Shell variables',
} as const satisfies Record<ConfigFormat, string>;

interface ConfigProps extends Pick<PageProps, 'route'> {
  readonly vm: Vm;
  /** The VRF in which to look up the VM, or undefined for all VRFs. */
  readonly vrf: string | undefined;
}

/** The network configuration of a VM's guest, in the format that the URL selects. */
export function GuestConfigView({ route, vm, vrf }: ConfigProps) {
  // The default format is cloud-init only if every NIC has a MAC or a name, because cloud-init needs one of them to find the NIC.
  const usual = vm.nics.every(({ name, mac }) => name !== '' || mac !== null) ? 'cloud-init' : 'env';
  const format = CONFIG_FORMATS.find((each) => each === route.query.get('format')) ?? usual;

  const search = new URLSearchParams({ format, ...(vrf !== undefined && { vrf }) }).toString();
  const path = `/api/v1/vms/${encodeURIComponent(vm.vm_id)}/config?${search}`;
  const { value, error } = useLoaded(undefined, () => loadConfig(path), [path, JSON.stringify(vm)]);
  const config = error === undefined && value?.path === path ? value : undefined;

  return (
    <Panel title="Guest configuration" look="guest-config">
      <div class="tools">
        <Dropdown
          label="Format"
          value={format}
          options={FORMATS}
          onChange={(next) => changeQuery(route.query, { format: next })}
        />
        {config && <CopyButton key={config.text} text={config.text} />}
      </div>
      {config?.warnings.map((text) => (
        <p key={text} class="outcome text">
          {text}
        </p>
      ))}
      {config ? <pre class="address">{config.text}</pre> : <Pending error={error} />}
      <CurlCommand path={path} />
    </Panel>
  );
}

/**
 * Fetches the configuration and its warnings, which say what the format leaves out. It bypasses the client, which does not tell which
 * response a warning belongs to.
 */
async function loadConfig(path: string) {
  const response = await fetchFromService(consoleUrlOf(path));
  const text = await response.text();
  if (!response.ok) throw apiErrorOf(response, text);
  return { path, text, warnings: warningsOf(response) };
}
