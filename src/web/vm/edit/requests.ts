// The requests that save a draft. They omit unchanged settings, so that the VM keeps those. A declaration (PUT) lists all of the draft's
// NICs, though.
import type { DeclaredVm, VmChange, VmRequest } from '../../../api/schemas/vms.ts';
import type { Client, Vm } from '../../../client/client.ts';
import { vmPath } from '../path.ts';
import { draftOf, isDeclarable, newIpsOf, type NicDraft, preferredOf, replacedIn, type VmDraft } from './draft.ts';

interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: object;
  readonly send: (options: { readonly dry_run?: boolean }) => Promise<object | DeclaredVm>;
}

interface Edit {
  readonly client: Client;
  /** The VM to edit, or undefined for a new VM. */
  readonly vm: Vm | undefined;
  readonly vrf: string | undefined;
  readonly draft: VmDraft;
  /** The user has confirmed the risks of a move. */
  readonly force: boolean;
  /** Whether the user may change single allocations. */
  readonly canUpdate: boolean;
}

/**
 * Returns the requests that save an edit. They change the VM in place where possible, because a declaration releases every address that it
 * does not list, and marks the VM as alive.
 */
export function editRequestsOf(edit: Edit): Request[] {
  const { vm, draft, canUpdate } = edit;
  const updates = updatesOf(edit);
  const changesNics = JSON.stringify(nicsOf(draft)) !== JSON.stringify(nicsOf(draftOf(vm)));
  const needsDeclaration = changesNics || (updates.length > 0 && !canUpdate);
  if (!vm || (isDeclarable(vm) && needsDeclaration)) return [declarationOf(edit)];
  return [...updates, ...namingsOf(edit), ...movesOf(edit), ...replacementsOf(edit)];
}

/** Sends all requests as dry runs, so that a mistake in one field changes nothing. Returns the addresses that the VM would lose. */
export async function dryRun(requests: readonly Request[]): Promise<DeclaredVm['released']> {
  const released: DeclaredVm['released'] = [];
  for (const { send } of requests) {
    const result = await send({ dry_run: true });
    if ('released' in result) released.push(...result.released);
  }
  return released;
}

function declarationOf(edit: Edit): Request {
  const { client, vrf, draft } = edit;
  const body: VmRequest = {
    ...changedTexts(edit),
    ...changedNames(edit),
    ...changedHost(edit),
    ...(replacedIn(draft).length > 0 && { replace: true }),
    nics: nicsOf(draft),
  };
  const send: Request['send'] = (options) => client.vms.set(draft.id, body, { vrf, ...options });
  return { method: 'PUT', path: vmPath(draft.id, vrf), body, send };
}

function nicsOf(draft: VmDraft): VmRequest['nics'] {
  return draft.nics.map((nic) => {
    const ips = newIpsOf(nic);
    return {
      name: nic.name,
      networks: nic.addresses.map(({ network }) => network),
      ...(!nic.current && { mac: 'auto' }),
      ...changedMac(nic),
      ...(nic.isPrimary !== (nic.current?.primary ?? false) && { primary: nic.isPrimary }),
      ...changedGateways(nic),
      ...(ips.length > 0 && { ips }),
    };
  });
}

function updatesOf(edit: Edit): Request[] {
  const { allocations } = edit.client;
  return edit.draft.nics.flatMap((nic) =>
    nic.addresses.flatMap(({ current }) => {
      const body = { ...changedTexts(edit), ...changedMac(nic) };
      if (typeof current?.hostname === 'string') delete body.hostname; // the address has a name of its own
      if (!current || current.floating || Object.keys(body).length === 0) return [];
      const id = current.allocation_id;
      const send: Request['send'] = ({ dry_run }) =>
        dry_run ? allocations.previewUpdate(id, body) : allocations.update(id, body);
      return { method: 'PATCH', path: `/api/v1/allocations/${id}`, body, send };
    }),
  );
}

function namingsOf(edit: Edit): Request[] {
  const { client, vrf, draft } = edit;
  const body = changedNames(edit);
  if (Object.keys(body).length === 0) return [];
  const send: Request['send'] = (options) => client.vms.update(draft.id, body, { vrf, ...options });
  return [{ method: 'PATCH', path: vmPath(draft.id, vrf), body, send }];
}

function movesOf(edit: Edit): Request[] {
  const { client, vm, vrf, draft } = edit;
  const move = changedHost(edit);
  if (!move) return [];
  const body = { ...move, ...(typeof vm?.host === 'string' && { from: vm.host }) };
  const send: Request['send'] = (options) => client.vms.move(draft.id, body, { vrf, ...options });
  return [{ method: 'POST', path: vmPath(draft.id, vrf, '/move'), body, send }];
}

function replacementsOf({ client, vrf, draft }: Edit): Request[] {
  return draft.nics.flatMap((nic) => {
    const name = nic.name || nic.mac;
    const body = { ips: newIpsOf(nic), ...(draft.nics.length > 1 && name !== '' && { nic: name }) };
    if (body.ips.length === 0) return [];
    const send: Request['send'] = (options) => client.vms.replaceAddresses(draft.id, body, { vrf, ...options });
    return { method: 'POST', path: vmPath(draft.id, vrf, '/replace-addresses'), body, send };
  });
}

function changedTexts({ vm, draft: { hostname, description } }: Edit) {
  const before = draftOf(vm);
  return {
    ...(hostname !== before.hostname && { hostname: hostname.trim() || null }),
    ...(description !== before.description && { description: description.trim() || null }),
  };
}

function changedNames({ vm, draft: { aliases, ptr } }: Edit): VmChange {
  const before = draftOf(vm);
  return {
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

function changedMac({ mac, current }: NicDraft): { mac?: string } {
  return mac === '' || mac === current?.mac ? {} : { mac };
}
