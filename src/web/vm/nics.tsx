import type { NetworkAllocation, Vm } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import { type Fact, FactList } from '../facts.tsx';
import { NetworkLink } from '../networks/names.tsx';
import { Panel } from '../overview/panels.tsx';
import { CopyButton, LocalTime, formatLabels } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { dnsNamesOf } from './dns-names.ts';

type Address = Vm['nics'][number]['addresses'][number];

/** The NICs of a VM, each with its addresses and their labels, which only the VM's `allocations` have. */
export function Nics({ vm, allocations }: { readonly vm: Vm; readonly allocations: readonly NetworkAllocation[] }) {
  return (
    <Panel title="Addresses" look="nics">
      {vm.nics.map(({ name, mac, primary, addresses }) => (
        <div class="nic" key={addresses[0]?.allocation_id}>
          <h3>
            {(name !== '' || vm.nics.length > 1) && <span class="text">{name || 'Unnamed NIC'}</span>}{' '}
            <small class={mac === null ? '' : 'address'}>{mac === null ? 'no MAC' : `MAC ${mac}`}</small>
            {primary && <small class="pill allocated">Default route</small>}
          </h3>
          {addresses.map((address) => (
            <FactList
              key={address.allocation_id}
              facts={factsOf(
                address,
                allocations.find(({ id }) => id === address.allocation_id),
              )}
            />
          ))}
        </div>
      ))}
    </Panel>
  );
}

function factsOf(address: Address, allocation: NetworkAllocation | undefined): Fact[] {
  const { allocation_id, ip, end_ip, prefix_length, network, network_id, vrf, gateway, dns_servers = [] } = address;
  return [
    [
      address.floating ? 'Floating address' : 'Address',
      <>
        <a class="address lead" href={linkTo('allocations', allocation_id)}>
          {end_ip === undefined ? `${ip}/${prefix_length}` : `${ip}-${end_ip}`}
        </a>{' '}
        <CopyButton text={ip} title="Copy address" />
      </>,
    ],
    ['Network', <NetworkLink id={network_id} cidr={network} />],
    ['Labels', formatLabels(userLabelsOf(allocation))],
    ['Tags', allocation?.tags.join(', ')],
    ['VRF', vrf !== 'default' && vrf],
    ['Gateway', gateway === null ? 'none' : <span class="address">{gateway}</span>],
    ['DNS servers', dns_servers.length > 0 && <span class="address">{dns_servers.join(', ')}</span>],
    ['MTU', address.mtu],
    ['Lease ends', address.expires_at !== null && <LocalTime at={address.expires_at} hasDay />],
    ['Replaced by', address.replaced_by],
  ];
}

/** The names under which ippool's DNS serves the addresses of a VM. */
export function DnsNames({ vm }: { readonly vm: Vm }) {
  const names = [...dnsNamesOf(vm)];
  return (
    <Panel title="DNS names" look="dns-names">
      <ul>
        {names.map(([name, ips]) => (
          <li key={name}>
            <span class="address">{name}</span> <small class="address">{ips.join(', ')}</small>
          </li>
        ))}
        {vm.ptr !== undefined && (
          <li>
            <span class="address">{vm.ptr}</span> <small>PTR name</small>
          </li>
        )}
      </ul>
      {names.length === 0 && vm.ptr === undefined && (
        <p class="empty">
          {vm.hostname === null
            ? 'None, because the VM has no host name. Edit the VM to add one.'
            : 'None. A host name needs letters, digits, and hyphens only; with dots, its network needs a DNS domain.'}
        </p>
      )}
    </Panel>
  );
}
