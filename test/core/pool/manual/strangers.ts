import type { Span } from '../../../../src/base/collections/span.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import type { Strangers } from '../../../../src/core/pool/network/strangers.ts';
import { avoidingStatic } from '../../../../src/features/hypervisors/holds/static-addresses.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import type { Stranger } from './state.ts';
import { finish } from '../../../../src/base/collections/steps.ts';
import { roomIn } from '../../../../src/core/pool/decide/choice/room.ts';
import type { AddressSpace } from '../../../../src/core/pool/address-space.ts';

/** Tells the allocator about the strangers of the model, as if the host `hv1` had reported them. */
export function strangersIn(network: Network, all: readonly Stranger[]): Strangers {
  const placed = all.map((each) => ({ ...each, offset: network.offsetOf(each.ip)!, host: 'hv1', vrf: network.vrf }));
  const ofKind = (...kinds: Stranger['kind'][]) => placed.filter(({ kind }) => kinds.includes(kind));
  const find = (some: typeof placed, { first, last }: Span, own?: string) =>
    some.find(({ offset, mac }) => first <= offset && offset <= last && mac !== own)?.offset;
  const hasOther = (some: typeof placed, at: bigint, own?: string) =>
    some.some(({ offset, mac }) => offset === at && mac !== own);
  const pins = ofKind('pin').sort((a, b) => Number(a.offset - b.offset));
  const hosts = new HostTable();
  const guest = { vm_id: 'guest', vmid: '100', kind: 'VM', name: 'guest', host: 'hv1', addresses: ofKind('static') };
  const inventory = guest.addresses.length > 0 ? [guest] : undefined;
  hosts.apply({ type: 'host_reported', name: 'hv1', networks: [network.id], problems: [], inventory, at: 0 });
  const seen: Strangers = {
    isEmpty: ofKind('pin', 'device', 'doubtful').length === 0,
    version: 0,
    *candidates() {
      yield 0;
      return () => placed.map(({ offset }) => offset);
    },
    findSuspected: (_, span) => find(ofKind('pin', 'device', 'doubtful'), span),
    findWithheld: (_, span, mac) => find(ofKind('pin', 'device'), span, mac),
    hasOtherMac: (_, offset, mac) => hasOther(ofKind('device'), offset, mac),
    hasSeenOther: (_, offset, mac) => hasOther(ofKind('device', 'doubtful'), offset, mac),
    pins: {
      at: (_, at) => pins.filter(({ offset }) => offset === at),
      of: (_, own) => pins.filter(({ mac }) => mac === own),
    },
  };
  return avoidingStatic(seen, hosts);
}

/** Counts the room that a network's addresses leave for new VMs. */
export function roomOf(
  space: AddressSpace,
  network: Network,
  strangers = strangersIn(network, []),
  { isInDemand = false } = {},
) {
  const candidatesIn = finish(strangers.candidates());
  return finish(roomIn(network, { space, strangers, candidatesIn, isInDemand: () => isInDemand }));
}
