// The request that saves a draft. It omits unchanged settings, so that the VM keeps those. A declaration (PUT) lists all of the draft's
// NICs, though.
import type { DeclaredVm, VmChange, VmRequest } from '../../../api/schemas/vms.ts';
import type { Client, Vm } from '../../../client/client.ts';
import { vmPath } from '../path.ts';
import {
  draftOf,
  isDeclarable,
  newIpsOf,
  type NicDraft,
  preferredOf,
  replacedIn,
  vmAddressesOf,
  type VmDraft,
} from './draft.ts';

interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: object;
  readonly send: (client: Client, options?: { readonly dry_run: boolean }) => Promise<DeclaredVm>;
}

interface Edit {
  /** The VM to edit, or undefined for a new VM. */
  readonly vm: Vm | undefined;
  readonly vrf: string | undefined;
  readonly draft: VmDraft;
  /** The user has confirmed the risks of a move. */
  readonly force: boolean;
}

/**
 * Returns the request that saves an edit, or undefined if nothing has changed. It changes the VM in place where possible, because a
 * declaration releases every address that it does not list, and marks the VM as alive.
 */
export function editRequestOf(edit: Edit): Request | undefined {
  const { vm, draft } = edit;
  const textOf = ({ nics }: VmDraft) => JSON.stringify(nics.map((nic) => [wiringOf(nic), nic.current === undefined]));
  const changesNetworks = textOf(draft) !== textOf(draftOf(vm));
  return !vm || (isDeclarable(vm) && changesNetworks) ? declarationOf(edit) : changeOf(edit, vm);
}

function declarationOf(edit: Edit): Request {
  const { vm, vrf, draft } = edit;
  const body: VmRequest = {
    ...changedTexts(edit),
    ...changedHost(edit),
    ...(replacedIn(draft).length > 0 && { replace: true }),
    nics: draft.nics.map((nic) => ({ ...wiringOf(nic), ...(!nic.current && { mac: 'auto' }), ...changesOf(nic) })),
  };
  const request = { ...body, expected: expectationOf(vm) };
  const send: Request['send'] = ({ vms }, options) => vms.set(draft.id, request, { vrf, ...options });
  return { method: 'PUT', path: vmPath(draft.id, vrf), body, send };
}

function changeOf(edit: Edit, vm: Vm): Request | undefined {
  const { vrf, draft } = edit;
  const move = changedHost(edit);
  const nic_edits = draft.nics.flatMap((nic) => {
    const changes = changesOf(nic);
    return Object.keys(changes).length === 0 ? [] : { nic: referenceTo(nic, vm), ...changes };
  });
  const body: VmChange = {
    ...changedTexts(edit),
    ...(move && { ...move, ...(vm.host !== null && { from: vm.host }) }),
    ...(nic_edits.length > 0 && { nic_edits }),
  };
  if (Object.keys(body).length === 0) return undefined;

  const request = { ...body, expected: expectationOf(vm) };
  const send: Request['send'] = ({ vms }, options) => vms.update(draft.id, request, { vrf, ...options });
  return { method: 'PATCH', path: vmPath(draft.id, vrf), body, send };
}

/** The VM as the dialog shows it. If it has changed since, a save could release or move addresses that the user has not seen. */
function expectationOf(vm: Vm | undefined): NonNullable<VmChange['expected']> {
  if (!vm) return { allocations: [] };
  return {
    allocations: vmAddressesOf(vm).map(({ allocation_id }) => allocation_id),
    hosts: [vm.host, vm.migrating_to].filter((host) => host !== null),
  };
}

/** The settings of a NIC that only a declaration can change. */
function wiringOf(nic: NicDraft): VmRequest['nics'][number] {
  return {
    name: nic.name,
    networks: nic.addresses.map(({ network }) => network),
    ...(nic.isPrimary !== (nic.current?.primary ?? false) && { primary: nic.isPrimary }),
    ...changedGateways(nic),
  };
}

function changesOf(nic: NicDraft): { mac?: string; ips?: string[] } {
  const { mac, current } = nic;
  const ips = newIpsOf(nic);
  return { ...(mac !== '' && mac !== current?.mac && { mac }), ...(ips.length > 0 && { ips }) };
}

/** Returns the name of a NIC, or else one of its addresses, because a hook leaves its NICs unnamed. */
function referenceTo({ name, addresses }: NicDraft, { nics }: Vm): string {
  const isUnique = nics.filter((nic) => nic.name === name).length === 1;
  const row = addresses.find(({ ip, current }) => ip !== current?.ip) ?? addresses[0];
  // The name of a NIC means only its first address in a network.
  const hasList = new Set(addresses.map(({ network }) => network)).size < addresses.length;
  return isUnique && !hasList ? name : (row?.current?.ip ?? name);
}

function changedTexts({ vm, draft: { hostname, description, aliases, ptr } }: Edit) {
  const before = draftOf(vm);
  return {
    ...(hostname !== before.hostname && { hostname: hostname.trim() || null }),
    ...(description !== before.description && { description: description.trim() || null }),
    ...(aliases !== before.aliases && { aliases: aliases.match(/[^\s,]+/g) }),
    ...(ptr !== before.ptr && { ptr: ptr.trim() || null }),
  };
}

function changedHost({ vm, draft: { host }, force }: Edit): { host: string; force?: true } | undefined {
  return host === '' || host === vm?.host ? undefined : { host, ...(force && { force }) };
}

function changedGateways({ isPrimary, addresses, current }: NicDraft): { primary_networks?: string[] } {
  const before = preferredOf(current).map(({ network_id }) => network_id);
  const after = addresses.filter(({ isPreferred }) => isPreferred).map(({ network }) => network);
  return isPrimary && after.join() !== before.join() ? { primary_networks: after } : {};
}
