import { CONFIG_FORMATS } from '../../api/config-formats.ts';
import type { DeclaredVm, MovedVm, Vm, VmRequest } from '../../client/client.ts';
import { VM_WIDTH } from '../allocation.ts';
import { type Command, type Context, NETWORK_FLAG } from '../command.ts';
import { exitCodeOf } from '../exit.ts';
import { formerVmIdOf, vmIdOf, warnOfNamesake } from '../find-vm.ts';
import { NAME_FLAGS, nameFacts, namesIn } from '../metadata.ts';
import type { Listed } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, flagError, type Input, missingInputError } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../remove.ts';
import { writeSeed } from '../seed.ts';

type NicRequest = VmRequest['nics'][number];

const VRF_FLAG: Flag = { name: 'vrf', kind: 'text', help: 'Only the addresses in this VRF' };
const DRY_RUN_FLAG: Flag = { name: 'dry-run', kind: 'switch', help: 'Show the result without changing anything' };
const FAMILIES = { '4': 4, '6': 6 } as const;
const NIC_KEYS = ['network', 'mac', 'ip', 'pool', 'vrf', 'primary'] as const;

const VMS: Listed<Vm> = {
  none: 'No VMs found.',
  nameOf: ({ vm_id }) => vm_id,
  columns: [
    { name: 'vm_id', head: 'VM', rank: 1, shrinksTo: VM_WIDTH, cell: ({ vm_id }) => vm_id },
    { name: 'hostname', head: 'Hostname', rank: 3, shrinksTo: 16, cell: ({ hostname }) => hostname ?? '' },
    { name: 'host', head: 'Host', rank: 4, cell: ({ host }) => host ?? '' },
    {
      name: 'addresses',
      head: 'Addresses',
      rank: 2,
      shrinksTo: 15,
      cell: ({ nics }) => nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)).join(','),
    },
  ],
};

const vmSet: Command = {
  words: 'vm set',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Declare the NICs of a VM and allocate their addresses',
  flags: [
    { ...NETWORK_FLAG, kind: 'list', help: 'Networks of a VM whose only NIC is eth0' },
    { name: 'mac', kind: 'text', help: 'With --network: MAC address, or auto' },
    { name: 'ip', kind: 'list', help: 'With --network or --replace: request these addresses' },
    {
      name: 'replace',
      kind: 'switch',
      help: 'Change addresses to those of --ip, and keep everything else; --nic NAME chooses a NIC',
    },
    { name: 'pool', kind: 'text', help: 'With --network: allocate from this pool' },
    {
      name: 'nic',
      kind: 'list',
      help: 'A NIC as NAME,network=NET[,mac=MAC,ip=IP,pool=POOL,vrf=VRF,primary=yes|no|NET]; repeat for each NIC',
    },
    { name: 'hostname', kind: 'text', allowsEmpty: true, help: 'Host name of the guest; an empty value removes it' },
    ...NAME_FLAGS,
    { name: 'host', kind: 'text', help: 'Hypervisor that runs the VM' },
    { name: 'migrating', kind: 'switch', help: 'A live migration to --host begins; --no-migrating ends it there' },
    { name: 'force', kind: 'switch', help: 'Move the VM to --host without a migration' },
    { name: 'ttl', short: 'T', kind: 'text', help: 'Expire after this long: seconds, 90m, 12h, 7d' },
    VRF_FLAG,
    DRY_RUN_FLAG,
  ],
  examples: [
    'vm set web1 --network lan,lan6 --mac auto --hostname web1',
    'vm set db1 --nic eth0,network=lan,mac=auto --nic eth1,network=storage,ip=10.2.0.7',
    'vm set web1 --ip 10.1.0.50 --replace',
    'vm set web1 --aliases www,shop',
  ],
  run: async (context) => {
    const vm = await set(context);
    await context.out.value(vm, titleOf(`VM ${vm.vm_id}`, vm), [...factsOf(vm), ...releasesOf(vm)]);
    return 0;
  },
};

function set(context: Context): Promise<DeclaredVm> {
  const { input } = context;
  if (input.list('network') !== undefined || input.list('nic')?.some((part) => part.includes('=')))
    return declare(context);
  if (input.on('replace')) return replaceAddresses(context);
  return Object.keys(namesIn(input)).length > 0 ? updateNames(context) : declare(context);
}

async function declare(context: Context): Promise<DeclaredVm> {
  const { input, client } = context;
  const request = defined({
    hostname: input.text('hostname'),
    ...namesIn(input),
    host: input.text('host'),
    migrating: input.switch('migrating'),
    force: input.switch('force'),
    replace: input.switch('replace'),
    ttl: input.seconds('ttl'),
  });
  const nics = nicsOf(input);
  const id = input.operand ?? '';
  const { vms } = await client();
  // A host name in the place of the ID would otherwise create a second VM.
  if (request.replace) await vms.get(id, { vrf: input.text('vrf') });
  else await warnOfNamesake(context, id);
  return vms.set(id, { ...request, nics }, optionsOf(input));
}

async function replaceAddresses({ input, client }: Context): Promise<DeclaredVm> {
  const ips = input.list('ip');
  const [nic, second] = input.list('nic') ?? [];
  if (!ips) throw missingInputError('the new address', 'vm set web1 --ip 10.1.0.50 --replace');
  if (second !== undefined) throw flagError('nic', 'can choose only one NIC for --ip');
  allowWithoutNics(input, ['ip', 'replace', 'nic']);
  return (await client()).vms.replaceAddresses(input.operand ?? '', { ips, ...defined({ nic }) }, optionsOf(input));
}

async function updateNames({ input, client }: Context): Promise<DeclaredVm> {
  allowWithoutNics(input, ['aliases', 'ptr']);
  return (await client()).vms.update(input.operand ?? '', namesIn(input), optionsOf(input));
}

/** Refuses the other flags of a declaration. */
function allowWithoutNics(input: Input, flags: readonly string[]): void {
  const allowed = [...flags, 'vrf', 'dry-run'];
  const other = vmSet.flags.find(({ name }) => !allowed.includes(name) && input.flags[name] !== undefined);
  if (other) throw flagError(other.name, 'needs the NICs of the VM: list them with --network or --nic, or omit it');
}

const vmMove: Command = {
  words: 'vm move',
  group: 'Addresses',
  operand: '[vm]',
  help: 'Assign a VM, or all VMs of a hypervisor, to another hypervisor',
  flags: [
    { name: 'to', kind: 'text', help: 'Hypervisor that gets the VMs' },
    { name: 'from', kind: 'text', help: 'Move all VMs of this hypervisor, or the given VM only if it is there' },
    { name: 'force', kind: 'switch', help: 'Even if their hypervisor was not declared dead; stop the guests first' },
    VRF_FLAG,
    DRY_RUN_FLAG,
  ],
  examples: ['vm move web1 --to hv2', 'vm move --from hv1 --to hv2'],
  run: async ({ input, out, client, printError }) => {
    const [host, from, options] = [input.text('to'), input.text('from'), optionsOf(input)];
    if (host === undefined) throw missingInputError('the new hypervisor', 'vm move web1 --to hv2');
    const request = { host, force: input.on('force') };
    if (input.operand !== undefined) {
      const id = await vmIdOf(await client(), input.operand, options.vrf);
      const vm = await (await client()).vms.move(id, { ...request, ...defined({ from }) }, options);
      await out.value(vm, describeMove(vm, host));
      return 0;
    }
    if (from === undefined) throw missingInputError('a VM or --from', 'vm move --from hv1 --to hv2');
    const { moved, refused } = await (await client()).vms.moveAll({ ...request, from }, options);
    if (out.isJson) await out.json({ moved, refused: refused.map(({ vm_id }) => vm_id) });
    else if (moved.length + refused.length === 0) await out.line(`Host ${from} has no VMs.`);
    else for (const vm of moved) await out.value(vm, describeMove(vm, host));
    for (const { error } of refused) printError(error);
    return refused[0] ? exitCodeOf(refused[0].error) : 0;
  },
};

const vmRestore: Command = {
  words: 'vm restore',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Bring back a deleted VM with its addresses, by ID or host name',
  flags: [VRF_FLAG, DRY_RUN_FLAG],
  examples: ['vm restore web1'],
  run: async ({ input, out, client }) => {
    const [service, options] = [await client(), optionsOf(input)];
    const vm = await service.vms.restore(await formerVmIdOf(service, input.operand ?? '', options.vrf), options);
    await out.value(vm, titleOf(`VM ${vm.vm_id} ${vm.restored ? 'restored' : 'was already restored'}`, vm), [
      ...factsOf(vm),
      ['Deleted at', vm.deleted_at],
      [
        'Left out',
        vm.skipped
          .map(({ ip, reason }) => `${ip} (${reason === 'separate' ? 'released separately' : reason})`)
          .join(', '),
      ],
    ]);
    return 0;
  },
};

const vmShow: Command = {
  words: 'vm show',
  aliases: ['vm get'],
  group: 'Addresses',
  operand: '<vm>',
  help: 'Show a VM with its NICs and addresses, by ID or host name',
  flags: [VRF_FLAG],
  examples: ['vm show web1'],
  run: async ({ input, out, client }) => {
    const [service, vrf] = [await client(), input.text('vrf')];
    const vm = await service.vms.get(await vmIdOf(service, input.operand ?? '', vrf), { vrf });
    await out.value(vm, `VM ${vm.vm_id}`, factsOf(vm));
    return 0;
  },
};

const vmList: Command = {
  words: 'vm list',
  aliases: ['vm ls'],
  group: 'Addresses',
  help: 'List VMs',
  flags: [
    { ...NETWORK_FLAG, help: 'Only VMs with an address in this network' },
    { name: 'host', kind: 'text', help: 'Only VMs on this hypervisor' },
    { name: 'hostname', kind: 'text', help: 'Only VMs with this host name' },
    VRF_FLAG,
    ...viewFlags(VMS.columns),
  ],
  examples: ['vm list --host hv1'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const [network, host, hostname, vrf] = ['network', 'host', 'hostname', 'vrf'].map((name) => input.text(name));
    await out.list((await client()).vms.list({ network, host, hostname, vrf }), VMS);
    return 0;
  },
};

const vmDelete: Command = {
  words: 'vm delete',
  aliases: ['vm rm', 'vm remove'],
  group: 'Addresses',
  operand: '<vm>...',
  help: 'Release all addresses of VMs',
  flags: [
    { name: 'host', kind: 'text', help: 'Release nothing if the VM runs on another hypervisor' },
    VRF_FLAG,
    { name: 'all-vrfs', kind: 'switch', help: 'Release addresses in several VRFs, or of several tenants, at once' },
    IGNORE_FLAG,
  ],
  examples: ['vm delete web1'],
  run: async (context) => {
    const { input } = context;
    const options = { host: input.text('host'), vrf: input.text('vrf'), all_vrfs: input.switch('all-vrfs') };
    const { vms } = await context.client();
    const removals = input.operands.map((name) => ({ name, remove: () => vms.delete(name, options) }));
    return removeEach(context, ['VM', 'deleted'], () => Promise.resolve(removals));
  },
};

const vmConfig: Command = {
  words: 'vm config',
  group: 'Addresses',
  operand: '<vm>',
  help: "Print the network configuration for a VM's guest, or write a cloud-init seed",
  flags: [
    { name: 'format', kind: 'text', choices: CONFIG_FORMATS, fallback: 'cloud-init', help: 'Format' },
    { name: 'seed', kind: 'text', completes: 'folder', help: 'Write a NoCloud seed for cloud-init to this folder' },
    { name: 'nic', kind: 'text', allowsEmpty: true, help: 'Only the NIC with this name' },
    { name: 'family', kind: 'text', choices: ['4', '6'], help: 'Only IPv4 or only IPv6 addresses' },
    VRF_FLAG,
  ],
  examples: ['vm config web1 --seed ./seed', 'vm config web1 --format kernel-ip --family 4'],
  run: async ({ input, out, client }) => {
    const [format = 'cloud-init', folder] = [input.oneOf('format', CONFIG_FORMATS), input.text('seed')];
    if (folder !== undefined && format !== 'cloud-init')
      throw flagError('seed', `cannot be combined with --format ${format}`);
    const family = input.oneOf('family', ['4', '6']);
    const options = { nic: input.text('nic'), family: family && FAMILIES[family], vrf: input.text('vrf') };
    const id = await vmIdOf(await client(), input.operand ?? '', options.vrf);
    const { vms } = await client();
    const config = await vms.config(id, format, options);
    if (folder === undefined) {
      await (out.isJson ? out.json({ format, config }) : out.data(config));
      return 0;
    }
    writeSeed(folder, { networkConfig: config, metaData: await vms.config(id, 'meta-data', options) });
    await out.value({ seed: folder }, `Wrote the seed of VM ${id} to ${folder}`);
    return 0;
  },
};

export const VM_COMMANDS: readonly Command[] = [vmSet, vmShow, vmList, vmConfig, vmMove, vmDelete, vmRestore];

function optionsOf(input: Input): { readonly vrf: string | undefined; readonly dry_run: boolean | undefined } {
  return { vrf: input.text('vrf'), dry_run: input.switch('dry-run') };
}

function titleOf(text: string, { dry_run }: { readonly dry_run: boolean }): string {
  return dry_run ? `${text} (dry run, nothing was changed)` : text;
}

function describeMove(vm: MovedVm, host: string): string {
  const { vm_id, hostname, moved_from } = vm;
  const name = hostname === null || hostname === vm_id ? vm_id : `${vm_id} (${hostname})`;
  const source = moved_from === null ? '' : ` from ${moved_from}`;
  return titleOf(moved_from === host ? `VM ${name} stays on ${host}` : `VM ${name} moved${source} to ${host}`, vm);
}

function releasesOf({ released }: DeclaredVm): [string, string][] {
  const dropped = released.filter(({ replaced_by }) => replaced_by === undefined);
  const replaced = released.filter(({ replaced_by }) => replaced_by !== undefined);
  return [
    ['Released', dropped.map(({ ip }) => ip).join(', ')],
    ...replaced.map(({ ip, network_id, reservation }): [string, string] => [
      'Replaced',
      reservation === undefined
        ? `${ip}, which stays held until the guest has stopped or has renewed the lease of its new address`
        : `${ip}, which stays reserved. When the guest no longer uses it, run: ippool reservation delete ${ip} --network ${network_id}`,
    ]),
  ];
}

function factsOf({ hostname, linked_uuid, host, migrating_to, nics, ...names }: Vm): [string, string | undefined][] {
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

function nicsOf(input: Input): NicRequest[] {
  const [networks, parts] = [input.list('network'), input.list('nic')];
  const details = defined({ mac: input.text('mac'), ips: input.list('ip'), pool: input.text('pool') });
  if (networks && parts) throw flagError('nic', 'cannot be combined with --network');
  if (networks) return [{ name: 'eth0', networks, ...details }];
  if (!parts && details.ips) throw flagError('ip', 'needs --network, or --replace to change the address of a VM');
  if (!parts) throw missingInputError('the NICs of the VM', 'vm set web1 --network lan');
  if (Object.keys(details).length > 0) throw flagError('nic', 'cannot be combined with --mac, --ip, or --pool');
  return parseNics(parts);
}

/** @param parts the values of all --nic flags, split at commas. A part without `=` is a name, and begins the next NIC. */
function parseNics(parts: readonly string[]): NicRequest[] {
  const nics: NicRequest[] = [];
  for (const part of parts) {
    const [, key, value = ''] = /^([^=]*)=(.*)$/.exec(part) ?? [];
    const nic = nics.at(-1);
    if (key === undefined) nics.push({ name: part, networks: [] });
    else if (!nic) throw flagError('nic', 'must begin with the name of the NIC, such as eth0,network=lan');
    else if (value === '') throw flagError('nic', `has no value for ${key}`);
    else if (key === 'network') nic.networks.push(value);
    else if (key === 'ip') nic.ips = [...(nic.ips ?? []), value];
    else if (key === 'primary' && /^(?:yes|no|true|false)$/.test(value))
      nic.primary = value === 'yes' || value === 'true';
    else if (key === 'primary') nic.primary_networks = [...(nic.primary_networks ?? []), value];
    else if (key !== 'mac' && key !== 'pool' && key !== 'vrf')
      throw flagError('nic', `has the unknown key ${key}: use ${NIC_KEYS.join(', ')}`);
    else if (key in nic) throw flagError('nic', `has ${key} twice for ${nic.name}`);
    else nic[key] = value;
  }
  const bare = nics.find(({ networks }) => networks.length === 0);
  if (bare) throw flagError('nic', `needs a network for ${bare.name}, such as ${bare.name},network=lan`);
  return nics;
}
