// The format of the offers and claims that nodes share in /etc/pve; see takeovers.ts. A claim is a copy of the offer that it accepts, with
// the VMID that has started.
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { tryParseJson } from '../../../../base/try-parse-json.ts';
import { HostVm } from '../../../../api/schemas/hosts.ts';
import { includes, isGuarded, type VmRecord } from '../record.ts';

const VERSION = 1;
const File = Type.Object({ version: Type.Literal(VERSION), vmid: Type.String(), view: HostVm });

export interface GuestOffer {
  readonly vmid: string;
  /** The VM with only its permanent addresses, and without a host. The epoch is the VM's epoch when those addresses last changed. */
  readonly view: HostVm;
}

/** Returns a VM's offer, or undefined unless the VM has a permanent address that the service would hold for this host. */
export function offerOf({ state, view, dhcp: served }: VmRecord, vmid: string, host: string): GuestOffer | undefined {
  const { vm, epoch = 0 } = view;
  const dhcp = view.dhcp.filter((entry) => isGuarded(entry) && !entry.temporary && includes(served, entry));
  if (state === 'unknown' || vm.host !== host || dhcp.length === 0) return undefined;
  const nics = vm.nics.map((nic) => ({ ...nic, addresses: nic.addresses.filter((each) => includes(dhcp, each)) }));
  return { vmid, view: { vm: { ...vm, host: null, migrating_to: null, nics }, dhcp, held: [], epoch } };
}

/** Compares two offers without their epochs, so that an ordinary start does not rewrite the file. */
export function isSameOffer(a: GuestOffer, b: GuestOffer | undefined): boolean {
  const contentOf = ({ vmid, view }: GuestOffer) => JSON.stringify([vmid, view.vm, view.dhcp]);
  return b !== undefined && contentOf(a) === contentOf(b);
}

export function formatOffer({ vmid, view }: GuestOffer): string {
  return `${JSON.stringify({ version: VERSION, vmid, view })}\n`;
}

/** Undefined for a file that is missing, damaged, or of a later version. */
export function parseOffer(text = ''): GuestOffer | undefined {
  const content = tryParseJson(text);
  return Check(File, content) ? content : undefined;
}
