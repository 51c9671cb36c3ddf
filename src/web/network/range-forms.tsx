import { useState } from 'preact/hooks';
import type { Client, Network, Reservation } from '../../client/client.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { parseRange } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { normalizeRange } from '../allocations/addresses.ts';
import { Allocate } from '../allocations/allocate.tsx';
import { useLoaded } from '../live.ts';
import { amount, CurlCommand, Dialog, Field, STAY_OPEN } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { formatListedRange } from './addresses/columns.tsx';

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
/** The maximum number of networks to choose from. */
const CHOICES = 100;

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

/** Shows the first free ranges of a network, so that the user does not have to guess them. */
function FreeRanges({ client, id }: { readonly client: Client; readonly id: string }) {
  const load = () => client.networks.addresses(id, { state: 'free', withheld: false, limit: FREE_SHOWN + 1 });
  const ranges = useLoaded(undefined, load, [id]).value?.rows.map(formatListedRange);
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
  const range = normalizeRange(text);
  const body = { range, reason };

  // Until a valid range is entered, the networks are not filtered, so the user can pick one first and see its free addresses.
  const containing = parseRange(range) && range;
  const find = async () =>
    network
      ? [network]
      : (await client.networks.page({ kind: 'network', ...(containing && { containing }), limit: CHOICES })).rows;
  const { value: candidates = [] } = useLoaded(undefined, find, [containing]);
  const pick = (all: readonly Network[]) => (all.length === 1 ? all[0] : all.find(({ id }) => id === chosen));
  const current = pick(candidates);

  const reserve = async () => {
    if (!parseRange(range)) {
      throw new Error('Addresses is invalid: write a range such as 10.1.0.10-10.1.0.20, a CIDR, or one address');
    }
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
            {candidates.map(({ id, vrf, ...rest }) => (
              <option value={id}>{`${fullTitleOf(rest)}${vrf === DEFAULT_VRF ? '' : ` in VRF ${vrf}`}`}</option>
            ))}
            {candidates.length === CHOICES && <option disabled>enter the addresses to find more networks</option>}
          </select>
        </label>
      )}
      {current && <FreeRanges key={current.id} client={client} id={current.id} />}
      <Range range={text} onInput={setText} />
      <Field label="Reason" value={reason} onInput={setReason} placeholder="load balancers" isRequired />
      <p>
        {describeAddressCount(range)} will be allocated to nobody until you remove the reservation. Devices and VMs in
        the range keep their addresses.
      </p>
      <CurlCommand method="POST" path={`/api/v1/networks/${current?.id ?? 'NETWORK'}/reservations`} body={body} />
    </Dialog>
  );
}

export function RemoveReservation({
  client,
  network,
  reservation: { id, range, reason },
  onClose,
}: Omit<FormProps, 'range'> & { readonly reservation: Reservation }) {
  return (
    <Dialog
      title={`Remove the reservation of ${range}?`}
      action="Remove"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.networks.unreserve(network.id, id)}
    >
      <p class="text">Reason: {reason}</p>
      <p>
        {range === network.gateway ? 'The address stays the gateway.' : 'Afterwards, any VM can get these addresses.'}
      </p>
      <CurlCommand method="DELETE" path={`/api/v1/networks/${network.id}/reservations/${id}`} />
    </Dialog>
  );
}

function Exclude({ client, network, range: selected, onClose }: FormProps) {
  const [text, setText] = useState(selected);
  const range = normalizeRange(text);
  const body = { excluded_changes: { add: [range] } };

  return (
    <Dialog
      title="Exclude addresses"
      action="Exclude"
      input={range}
      dryRun={({ networks }) => networks.update(network.id, { ...body, dry_run: true })}
      onClose={onClose}
      onSubmit={() => client.networks.update(network.id, body)}
    >
      <Range range={text} onInput={setText} />
      <p>
        {describeAddressCount(range)} will never be given out by ippool. Devices and VMs in the range keep their
        addresses.
      </p>
      <CurlCommand method="PATCH" path={`/api/v1/networks/${network.id}`} body={body} />
    </Dialog>
  );
}
