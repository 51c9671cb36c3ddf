import { useState } from 'preact/hooks';
import { ApiError, type BulkItem, type Client, type ImportRequest, type Network } from '../../client/client.ts';
import { formatAddress } from '../../base/net/address.ts';
import { parseRange } from '../../base/net/range.ts';
import { type SetAside, setAsideOf, termsOf } from '../../base/set-aside.ts';
import { HOUR_SECONDS } from '../../base/time-units.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, Field, STAY_OPEN } from '../parts.tsx';
import { linkTo, routeOf } from '../route.ts';
import { LABELS_SETTING, labelsIn } from '../settings/label-change.tsx';
import { creationBodyOf, fieldProblemOf, type FormSetting } from '../settings/setting.ts';
import { SettingField } from '../settings/setting-field.tsx';
import { normalizeRange } from './addresses.ts';
import { Outcome, usePreview } from './preview.tsx';
import { SetAsideOffer } from './set-aside.tsx';

/** The maximum number of networks that the network field suggests. */
const SUGGESTIONS = 10;
const LEASE: FormSetting = {
  name: 'ttl',
  label: 'Lease in hours',
  kind: 'duration',
  unit: HOUR_SECONDS,
  example: 'no end',
};

interface AllocateProps {
  readonly client: Client;
  /** Without it, the user chooses a network. */
  readonly network?: Network;
  /** The address, range, or CIDR that the user has selected. */
  readonly range?: string;
  readonly onClose: () => void;
}

/** The offer to record an address that is set aside. It holds only for the network and the addresses in `place`. */
interface Offer {
  readonly place: string;
  readonly setAside: SetAside;
  readonly isAccepted: boolean;
}

/** The dialog that allocates addresses for a device, a VM, or several VMs, with a preview of the result. */
export function Allocate({ client, network, range: selected = '', onClose }: AllocateProps) {
  const [typedNetwork, setNetwork] = useState('');
  const [addresses, setAddresses] = useState(selected);
  const [name, setName] = useState('');
  const [description, setDescription] = useState('');
  const [vms, setVms] = useState('');
  const [mac, setMac] = useState('');
  const [labels, setLabels] = useState('');
  const [lease, setLease] = useState('');
  const [lastOffer, setOffer] = useState<Offer>();
  const [refusedInput, setRefusedInput] = useState<string>();

  const ids = [...new Set(vms.match(/[^\s,]+/g))];
  const range = normalizeRange(addresses);
  const around = useNetworkAround(client, network ? '' : range);
  const shared = {
    network: network?.id ?? (typedNetwork.trim() || (around?.id ?? '')),
    ...(range !== '' && addressesOf(range)),
    ...(name.trim() !== '' && { hostname: name.trim() }),
    ...(description.trim() !== '' && { description: description.trim() }),
    ...(mac.trim() !== '' && { mac: mac.trim() }),
    ...(labels.trim() !== '' && { labels: labelsIn(labels) }),
    ...creationBodyOf([LEASE], { ttl: lease }),
  };
  const requests: BulkItem[] = ids.length === 0 ? [shared] : ids.map((vm_id) => ({ ...shared, vm_id }));
  const only = requests.length === 1 ? requests[0] : undefined;
  const isAmbiguous = !only && (range !== '' || name.trim() !== '' || !/^(?:auto)?$/.test(mac.trim()));

  const place = JSON.stringify([shared.network, range]);
  const offer = lastOffer?.place === place ? lastOffer : undefined;
  const terms = offer?.isAccepted ? termsOf(offer.setAside) : {};
  const input = JSON.stringify({ allocations: requests, outside_ranges: false, ...terms } satisfies ImportRequest);
  const canPreview = !isAmbiguous && shared.network !== '' && !fieldProblemOf(LEASE, lease);
  const preview = usePreview(client, canPreview ? input : '');
  const setAside = offer?.setAside ?? setAsideOf(preview.value?.refused[0] ?? {});

  // A VM that has an address must keep its lease and labels. Only a single request takes the terms for an address that is set aside.
  const isAccepted = offer?.isAccepted === true;
  const single = only && (ids.length === 0 || isAccepted) ? { ...only, ...terms } : undefined;
  const bulk = { requests, atomic: true, keep_existing: true };

  const allocate = async () => {
    const first = single
      ? await client.allocations.create(single)
      : (await client.allocations.bulk(bulk)).results[0]?.allocation;

    // Filter the network's list by the new address if ippool has chosen it, perhaps far down the list, or if a search may hide it.
    if (network && only && first && (range === '' || routeOf(location.hash).query.has('text'))) {
      location.hash = linkTo('networks', network.id, { text: first.ip });
    }
  };

  const refuse = (error: unknown) => {
    const refused = error instanceof ApiError ? setAsideOf(error.details) : undefined;
    if (refused) {
      setOffer({ place, setAside: refused, isAccepted: false });
      return STAY_OPEN;
    }
    setRefusedInput(input); // The dialog shows the error, so the preview must not repeat it.
    throw error;
  };

  return (
    <Dialog
      title="Allocate addresses"
      action="Allocate"
      input={input}
      isReady={!isAmbiguous && (!setAside || isAccepted)}
      note={
        setAside && (
          <SetAsideOffer
            setAside={setAside}
            isChecked={isAccepted}
            onChange={(isOn) => setOffer({ place, setAside, isAccepted: isOn })}
          />
        )
      }
      onClose={onClose}
      onSubmit={() => allocate().catch(refuse)}
    >
      {!network && <NetworkField client={client} around={around} value={typedNetwork} onInput={setNetwork} />}
      <Field name="ip" label="Addresses" value={addresses} onInput={setAddresses} placeholder="the next free address" />
      <div class="pairs">
        <Field name="hostname" label="Name" value={name} onInput={setName} placeholder="printer or web-1" />
        <Field name="description" label="Description" value={description} onInput={setDescription} />
        <Field name="mac" label="MAC" value={mac} onInput={setMac} placeholder="52:54:00:… or auto" />
        <SettingField setting={LEASE} text={lease} onInput={setLease} />
      </div>
      <Field
        name="vm_id"
        label="VM (optional)"
        value={vms}
        onInput={setVms}
        placeholder="its ID, or several IDs, one on each line"
        hint="A VM that already has an address in the network stays as it is."
        isMultiline
      />
      <SettingField setting={LABELS_SETTING} text={labels} onInput={setLabels} />
      {isAmbiguous ? (
        <p class="problem" role="alert">
          Several VMs cannot share an address, a name, or a MAC. Clear those fields, or enter one VM.
        </p>
      ) : (
        refusedInput !== input && <Outcome preview={preview} />
      )}
      <CurlCommand
        method="POST"
        path={single ? '/api/v1/allocations' : '/api/v1/allocations/bulk'}
        body={single ?? bulk}
      />
    </Dialog>
  );
}

/** Converts a range to the fields of a request. An invalid text is sent unchanged, so that the service reports the mistake. */
function addressesOf(text: string): { readonly ip: string; readonly end_ip?: string } {
  const range = parseRange(text);
  if (!range || range.first === range.last) return { ip: text.trim() };
  const [ip, end_ip] = [range.first, range.last].map((address) => formatAddress(range.family, address));
  return { ip: ip ?? text, ...(end_ip !== undefined && { end_ip }) };
}

/** Returns the network that contains a range, unless there are several. */
function useNetworkAround(client: Client, range: string): Network | undefined {
  const load = async () => ({
    range,
    rows: parseRange(range) ? (await client.networks.page({ kind: 'network', containing: range, limit: 2 })).rows : [],
  });
  const { value } = useLoaded(undefined, load, [client, range]);
  return value?.range === range && value.rows.length === 1 ? value.rows[0] : undefined;
}

/** A text field for a network's ID, name, or CIDR, with suggestions. */
function NetworkField(props: {
  readonly client: Client;
  /** The network to use if the field stays empty. */
  readonly around: Network | undefined;
  readonly value: string;
  readonly onInput: (text: string) => void;
}) {
  const { client, around, value, onInput } = props;
  const load = async () =>
    value.trim().length < 2 ? [] : (await client.search(value, { limit: SUGGESTIONS })).networks;
  const { value: found = [] } = useLoaded(undefined, load, [client, value]);
  return (
    <Field
      label="Network"
      value={value}
      onInput={onInput}
      isRequired={!around}
      placeholder={around ? fullTitleOf(around) : 'web or 10.1.0.0/24; or enter an address below'}
      suggestions={found.filter(({ kind }) => kind === 'network').map(({ cidr, name }) => [cidr, name])}
    />
  );
}
