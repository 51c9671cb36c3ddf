// How the command line shows a VM.
import type { DeclaredVm, MovedVm, Vm } from '../../client/client.ts';
import { nameFacts } from '../flags/metadata.ts';

export function vmTitleOf(text: string, { dry_run }: { readonly dry_run: boolean }): string {
  return dry_run ? `${text} (dry run, nothing was changed)` : text;
}

export function describeMove(vm: MovedVm, host: string): string {
  const { vm_id, hostname, moved_from } = vm;
  const name = hostname === null || hostname === vm_id ? vm_id : `${vm_id} (${hostname})`;
  const source = moved_from === null ? '' : ` from ${moved_from}`;
  return vmTitleOf(moved_from === host ? `VM ${name} stays on ${host}` : `VM ${name} moved${source} to ${host}`, vm);
}

export function releasesOf({ released, kept = [] }: DeclaredVm): [string, string][] {
  const dropped = released.filter(({ replaced_by }) => replaced_by === undefined);
  const replaced = released.filter(({ replaced_by }) => replaced_by !== undefined);
  return [
    ['Kept', kept.join(', ')],
    ['Released', dropped.map(({ ip }) => ip).join(', ')],
    ...replaced.map((address): [string, string] => ['Replaced', `${address.ip}, which ${protectionOf(address)}`]),
  ];
}

/** Says what keeps a replaced address from other VMs, and how that ends. */
function protectionOf({ ip, network_id, reservation, in_reserved_range }: DeclaredVm['released'][number]): string {
  if (reservation === undefined) {
    return 'stays held until the guest has stopped or has renewed the lease of its new address';
  }
  if (in_reserved_range) return `stays in its reserved range (${reservation}), so there is nothing to release`;
  return `stays reserved. When the guest no longer uses it, run: ippool reservation delete ${ip} --network ${network_id}`;
}

export function vmFactsOf({
  hostname,
  linked_uuid,
  host,
  migrating_to,
  nics,
  ...names
}: Vm): [string, string | undefined][] {
  return [
    ['Hostname', hostname ?? undefined],
    ...nameFacts(names),
    ['Linked to', linked_uuid],
    ['Host', host ?? undefined],
    ['Migrating to', migrating_to ?? undefined],
    ...nics.map(({ name, mac, primary, addresses }): [string, string] => [
      name === '' ? 'NIC' : `NIC ${name}`,
      [
        ...addresses.map(describeAddress),
        ...(mac === null ? [] : [`MAC ${mac}`]),
        ...(primary ? ['primary'] : []),
      ].join(', '),
    ]),
  ];
}

function describeAddress(address: Vm['nics'][number]['addresses'][number]): string {
  const { ip, end_ip, prefix_length, floating, replaced_by, expires_at } = address;
  return [
    end_ip === undefined ? `${ip}/${prefix_length}` : `${ip}-${end_ip}`,
    ...(floating ? ['(floating)'] : []),
    ...(replaced_by === undefined ? [] : [`(replaced by ${replaced_by})`]),
    ...(expires_at === null ? [] : [`(expires ${expires_at})`]),
  ].join(' ');
}
