import type { ListedNetwork } from '../../../client/client.ts';
import { Check, Dropdown, Field } from '../../parts.tsx';
import { fullTitleOf } from '../../../api/wording/network-title.ts';
import { type AddressDraft, isPlain, NEW_ADDRESS, type NicDraft, withNetwork } from './draft.ts';

/** The API's limit on the number of networks of one NIC. */
const MAX_NETWORKS = 4;

interface NicProps {
  readonly nic: NicDraft;
  readonly position: number;
  /** The networks to choose from, or undefined if there are too many for a drop-down list. */
  readonly networks: readonly ListedNetwork[] | undefined;
  /** Whether addresses can be added and removed, and the default route chosen. */
  readonly canDeclare: boolean;
  readonly isOnly: boolean;
  readonly onChange: (nic: NicDraft) => void;
}

/** One NIC, with an address in each of its networks. Removing its last address removes the NIC. */
export function NicFields({ nic, position, networks, canDeclare, isOnly, onChange }: NicProps) {
  const { name, mac, addresses, current } = nic;
  const field = `nics[${position}]`;
  const change = (old: AddressDraft, ...next: AddressDraft[]) =>
    onChange({ ...nic, addresses: addresses.flatMap((each) => (each === old ? next : each)) });

  return (
    <fieldset aria-label={`NIC ${position + 1}`}>
      <div class="nic-row">
        <Field
          name={`${field}.name`}
          label="NIC"
          value={name}
          placeholder="unnamed"
          onInput={(text) => onChange({ ...nic, name: text.trim() })}
          isReadOnly={current !== undefined}
        />
        <Field
          name={`${field}.mac`}
          label="MAC"
          value={mac}
          onInput={(text) => onChange({ ...nic, mac: text.trim() })}
          placeholder={current ? 'none' : 'generate one'}
          hint={mac === current?.mac ? undefined : 'The guest must have this MAC.'}
          isRequired={typeof current?.mac === 'string'}
        />
      </div>
      {addresses.map((address, index) => {
        const isFixed = address.current !== undefined && !isPlain(address.current);
        return (
          <div class="nic-row" key={index}>
            <NetworkChoice
              name={`${field}.networks`}
              address={address}
              networks={networks}
              onChange={(network) => onChange(withNetwork(nic, address, network, networks ?? []))}
            />
            <Field
              name={`${field}.ips`}
              label="Address"
              value={address.ip}
              onInput={(ip) => change(address, { ...address, ip: ip.trim() })}
              placeholder={address.current?.ip ?? 'any free one'}
              isRequired={address.current !== undefined}
              isReadOnly={isFixed}
            />
            {canDeclare && !isFixed && !(isOnly && addresses.length === 1) && (
              <button
                type="button"
                aria-label={`Remove ${address.current?.ip ?? 'this address'}`}
                onClick={() => change(address)}
              >
                ×
              </button>
            )}
          </div>
        );
      })}
      {canDeclare && (!isOnly || addresses.length > 1 || nic.isPrimary || current?.primary) && (
        <Check
          name={`${field}.primary`}
          label="Primary: has the default route"
          isChecked={nic.isPrimary}
          onChange={(isPrimary) => onChange({ ...nic, isPrimary })}
        />
      )}
      {canDeclare &&
        nic.isPrimary &&
        addresses.length > 1 &&
        addresses.map(
          (address, index) =>
            address.network !== '' && (
              <Check
                key={index}
                name={`${field}.primary_networks`}
                label={`Use the gateway of ${cidrOf(address, networks)}`}
                isChecked={address.isPreferred}
                onChange={(isPreferred) => change(address, { ...address, isPreferred })}
              />
            ),
        )}
      {canDeclare && addresses.length < MAX_NETWORKS && (
        <button
          type="button"
          class="plain"
          onClick={() => onChange({ ...nic, addresses: [...addresses, NEW_ADDRESS] })}
        >
          Add an address
        </button>
      )}
    </fieldset>
  );
}

/** Returns the CIDR of an address's network. For a new address without a list of networks, it falls back to the typed text. */
function cidrOf({ network, current }: AddressDraft, networks: NicProps['networks']): string {
  return current?.network ?? networks?.find(({ id }) => id === network)?.cidr ?? network;
}

interface NetworkProps extends Pick<NicProps, 'networks'> {
  readonly name: string;
  readonly address: AddressDraft;
  readonly onChange: (network: string) => void;
}

function NetworkChoice({ name, address: { network, current }, networks, onChange }: NetworkProps) {
  const shared = { name, label: 'Network' };
  if (current) {
    const title = fullTitleOf(networks?.find(({ id }) => id === network) ?? { cidr: current.network });
    return <Field {...shared} value={title} onInput={onChange} isReadOnly />;
  }
  if (!networks) {
    return <Field {...shared} value={network} onInput={onChange} placeholder="name, CIDR, or ID" isRequired />;
  }
  const titles = networks.map(
    (each) => [each.id, `${fullTitleOf(each)}${each.vrf === 'default' ? '' : ` (VRF ${each.vrf})`}`] as const,
  );
  return (
    <Dropdown<string>
      {...shared}
      value={network}
      options={{ '': 'Choose one', ...Object.fromEntries(titles) }}
      onChange={onChange}
      isRequired
    />
  );
}
