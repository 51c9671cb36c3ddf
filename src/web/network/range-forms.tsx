import { useState } from 'preact/hooks';
import type { Client, Network } from '../../client/client.ts';
import { formatAddress } from '../../net/address.ts';
import { parseRange } from '../../net/range.ts';
import { useLoaded } from '../live.ts';
import { amount, CurlCommand, Dialog, Field, STAY_OPEN } from '../parts.tsx';
import { linkTo } from '../route.ts';

/** The dialogs that act on a range of addresses. */
export type RangeForm = 'reserve' | 'exclude' | 'allocate';

interface FormProps {
  readonly client: Client;
  readonly network: Network;
  /** An address, a range, or a CIDR. If it is empty, the user enters one. */
  readonly range: string;
  readonly onClose: () => void;
}

/** The maximum number of free ranges that a dialog lists. */
const FREE_SHOWN = 4;

const FORMS = { reserve: Reserve, exclude: Exclude, allocate: Allocate } as const;

/** Shows the dialog that reserves, excludes, or allocates addresses of a network. */
export function RangeDialog({ form, ...props }: FormProps & { readonly form: RangeForm }) {
  const Form = FORMS[form];
  return <Form {...props} />;
}

/** Returns a phrase such as `These 3 addresses`, for the start of a sentence. */
export function describeAddressCount(text: string): string {
  const range = parseRange(text);
  if (!range) return 'These addresses';
  return range.first === range.last
    ? 'This address'
    : `These ${amount(String(range.last - range.first + 1n))} addresses`;
}

/** Normalizes a typed range. It may contain spaces or "to", and an IPv4 range may give only the last octet of its end. */
function toRange(text: string): string {
  return text
    .trim()
    .replace(/\s*(?:[-–]|to)\s*/, '-')
    .replace(/^((?:\d+\.){3})(\d+)-(\d+)$/, '$1$2-$1$3');
}

/** Shows the first free ranges of a network, so that the user does not have to guess them. */
function FreeRanges({ client, id }: { readonly client: Client; readonly id: string }) {
  const { value } = useLoaded(undefined, () => client.networks.stats(id, { freeRanges: true }), [id]);
  const ranges = value?.free_ranges;
  if (!ranges) return null;
  return (
    <p class="hint">
      Free: <span class="address">{ranges.slice(0, FREE_SHOWN).join(', ') || 'nothing'}</span>
      {ranges.length > FREE_SHOWN && ', and more'}
    </p>
  );
}

function Range({ range, onInput }: { readonly range: string; readonly onInput: (range: string) => void }) {
  const hint = '10.1.0.10-10.1.0.20, a CIDR, or one address';
  return <Field label="Addresses" value={range} onInput={onInput} placeholder={hint} isRequired />;
}

/** The dialog that reserves addresses. If no network is given, it finds the network that contains them. */
export function Reserve({
  client,
  network,
  range: selected,
  onClose,
}: Omit<FormProps, 'network'> & { readonly network?: Network }) {
  const [text, setText] = useState(selected);
  const [reason, setReason] = useState('');
  const [chosen, choose] = useState('');
  const range = toRange(text);
  const body = { range, reason };
  // Until a valid range is entered, the networks are not filtered, so the user can pick one first and see its free addresses.
  const containing = parseRange(range) && range;
  const find = async () =>
    network
      ? [network]
      : (await client.networks.page({ kind: 'network', ...(containing && { containing }), limit: 100 })).rows;
  const { value: candidates = [] } = useLoaded(undefined, find, [containing]);
  const pick = (all: readonly Network[]) => (all.length === 1 ? all[0] : all.find(({ id }) => id === chosen));
  const current = pick(candidates);
  const reserve = async () => {
    if (!parseRange(range))
      throw new Error('Addresses is invalid: write a range such as 10.1.0.10-10.1.0.20, a CIDR, or one address');
    const found = await find(); // the list on the page may still reflect the previous keystroke
    if (found.length === 0) throw new Error(`No network contains all of ${range}: check the addresses`);
    const target = pick(found);
    if (!target) throw new Error(`Several VRFs have ${range}: choose a network`);
    const { id } = await client.networks.reserve(target.id, body);
    if (network) return undefined;
    location.hash = linkTo('networks', target.id, { reserved: id });
    return STAY_OPEN; // the dialog unmounts with its page; closing it would change the new URL
  };
  return (
    <Dialog title="Reserve a range" action="Reserve" onClose={onClose} onSubmit={reserve}>
      {!network && (
        <label class="field">
          <span>Network</span>
          <select value={current?.id ?? ''} onChange={({ currentTarget }) => choose(currentTarget.value)}>
            {candidates.length !== 1 && <option value="">choose one to see its free addresses</option>}
            {candidates.map(({ id, cidr, name, vrf }) => (
              <option value={id}>{`${name} ${cidr} in VRF ${vrf}`}</option>
            ))}
          </select>
        </label>
      )}
      {current && <FreeRanges key={current.id} client={client} id={current.id} />}
      <Range range={text} onInput={setText} />
      <Field label="Reason" value={reason} onInput={setReason} placeholder="load balancers" isRequired />
      <p>
        {describeAddressCount(range)} will be allocated to nobody until you end the reservation. If one of them is in
        use, nothing changes.
      </p>
      <CurlCommand method="POST" path={`/api/v1/networks/${current?.id ?? 'NETWORK'}/reservations`} body={body} />
    </Dialog>
  );
}

function Exclude({ client, network, range: selected, onClose }: FormProps) {
  const [range, setRange] = useState(selected);
  const body = { excluded: [...network.excluded, range] };
  const exclude = async () => {
    // Read the exclusions again, because other users may have changed them since the page was loaded.
    const { value, etag } = await client.networks.getTagged(network.id);
    await client.networks.update(network.id, { excluded: [...value.excluded, range] }, { ifMatch: etag });
  };
  return (
    <Dialog title="Exclude addresses" action="Exclude" onClose={onClose} onSubmit={exclude}>
      <Range range={range} onInput={setRange} />
      <p>
        {describeAddressCount(range)} will no longer belong to what {network.cidr} allocates. What is in use stays, and
        cannot come back once it is released.
      </p>
      <CurlCommand method="PATCH" path={`/api/v1/networks/${network.id}`} body={body} />
    </Dialog>
  );
}

function Allocate({ client, network, range: selected, onClose }: FormProps) {
  const [text, setText] = useState(selected);
  const [vm, setVm] = useState('');
  const [hostname, setHostname] = useState('');
  const [mac, setMac] = useState('');
  const range = toRange(text);
  const body = {
    network: network.id,
    ...(range !== '' && addressesOf(range)),
    vm_id: vm.trim(),
    ...(hostname.trim() !== '' && { hostname: hostname.trim() }),
    ...(mac.trim() !== '' && { mac: mac.trim() }),
  };
  const allocate = async () => {
    const { ip } = await client.allocations.create(body);
    // Filter the list by the address that ippool has chosen, because it may be far down the list.
    if (range === '') location.hash = linkTo('networks', network.id, { text: ip });
  };
  return (
    <Dialog title="Allocate addresses" action="Allocate" onClose={onClose} onSubmit={allocate}>
      <Field label="Addresses" value={text} onInput={setText} placeholder="the next free address" />
      <Field label="VM" value={vm} onInput={setVm} placeholder="vm-4711" isRequired />
      <Field label="Host name" value={hostname} onInput={setHostname} placeholder="web-1" />
      <Field label="MAC" value={mac} onInput={setMac} placeholder="52:54:00:12:34:56, or auto" />
      <p class="text">
        {range === '' ? 'The next free address' : describeAddressCount(range)} will belong to{' '}
        {vm.trim() === '' ? 'the VM' : vm.trim()}.{range !== '' && ' If an address is not free, nothing changes.'}
      </p>
      <CurlCommand method="POST" path="/api/v1/allocations" body={body} />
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
