// The requests that save a draft. They name only what was changed, so that the VM keeps everything else.
import type { VmChange, VmRequest } from '../../../api/schemas/vms.ts';
import type { Client, Vm } from '../../../client/client.ts';
import { vmPath } from '../path.ts';
import { draftOf, isDeclarable, newIpsOf, type NicDraft, replacedIn, type VmDraft } from './draft.ts';

interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: object;
  readonly send: (options: { readonly dry_run?: boolean }) => Promise<unknown>;
}

interface Edit {
  readonly client: Client;
  /** Undefined: a new VM. */
  readonly vm: Vm | undefined;
  readonly vrf: string | undefined;
  readonly draft: VmDraft;
  /** Takes the VM from a hypervisor that was not declared dead. */
  readonly force: boolean;
}

/** One declaration if possible. Otherwise, each allocation is changed in place. */
export function requestsOf(edit: Edit): Request[] {
  if (!edit.vm || isDeclarable(edit.vm)) return [declarationOf(edit)];
  return [...updatesOf(edit), ...namingsOf(edit), ...movesOf(edit), ...replacementsOf(edit)];
}

/** Several requests are tried as dry runs first, so that a mistake in one field changes nothing. */
export async function sendAll(requests: readonly Request[]): Promise<void> {
  if (requests.length > 1) for (const { send } of requests) await send({ dry_run: true });
  for (const { send } of requests) await send({});
}

function declarationOf(edit: Edit): Request {
  const { client, vrf, draft } = edit;
  const body: VmRequest = {
    ...changedTexts(edit),
    ...changedNames(edit),
    ...changedHost(edit),
    ...(replacedIn(draft).length > 0 && { replace: true }),
    nics: draft.nics.map((nic) => {
      const ips = newIpsOf(nic);
      return {
        name: nic.name,
        networks: nic.addresses.map(({ network }) => network),
        ...(!nic.current && { mac: 'auto' }),
        ...changedMac(nic),
        ...(nic.isPrimary !== (nic.current?.primary ?? false) && { primary: nic.isPrimary }),
        ...(ips.length > 0 && { ips }),
      };
    }),
  };
  const send: Request['send'] = (options) => client.vms.set(draft.id, body, { vrf, ...options });
  return { method: 'PUT', path: vmPath(draft.id, vrf), body, send };
}

function updatesOf(edit: Edit): Request[] {
  const { allocations } = edit.client;
  return edit.draft.nics.flatMap((nic) =>
    nic.addresses.flatMap(({ current }) => {
      const body = { ...changedTexts(edit), ...changedMac(nic) };
      if (typeof current?.hostname === 'string') delete body.hostname; // the address has a name of its own
      if (!current || Object.keys(body).length === 0) return [];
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
  const { client, vrf, draft } = edit;
  const body = changedHost(edit);
  if (!body) return [];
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

function changedMac({ mac, current }: NicDraft): { mac?: string } {
  return mac === '' || mac === current?.mac ? {} : { mac };
}
