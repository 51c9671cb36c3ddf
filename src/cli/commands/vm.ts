import { CONFIG_FORMATS } from '../../api/values/config-formats.ts';
import type { DeclaredVm, MovedVm } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { type Command, type Context, NETWORK_FLAG } from '../command.ts';
import { confirmOmittedNics, refuseNameOfVm } from '../actions/declare-by-name.ts';
import { confirmByName } from '../actions/release-by-name.ts';
import { askIfGuestRuns, warnOfRunningGuest } from '../actions/running-guests.ts';
import { commandLine, didYouMeanLines, lineInVrf } from '../advice/command-line.ts';
import { warnOfUnnamedNic } from '../advice/loose-addresses.ts';
import { warnOfRouterAddresses } from '../advice/router-address.ts';
import { exitCodeOf } from '../exit.ts';
import { formerVmIdOf, isOnTerminal, ownVmIdOf, shownVmIdOf, vmIdToShow, vmIdOf } from '../find/find-vm.ts';
import { ONLY_FLAG, requireListForOnly } from '../flags/lists.ts';
import { NAME_FLAGS, readNameFlags } from '../flags/metadata.ts';
import { nicsOf } from '../flags/nic-flags.ts';
import { sortColumnsOf, viewFlags } from '../output/view.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, flagError, type Input, missingInputError } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { writeSeed } from '../actions/seed.ts';
import { describeMove, releasesOf, vmFactsOf, vmTitleOf } from '../views/vm-facts.ts';
import { printVms, vmLayoutOf } from '../views/vm-list.ts';

const VRF_FLAG: Flag = { name: 'vrf', kind: 'text', help: 'Only the addresses in this VRF' };
const DRY_RUN_FLAG: Flag = { name: 'dry-run', kind: 'switch', help: 'Show the result without changing anything' };
const NAMING_FLAGS: readonly string[] = ['hostname', 'aliases', 'ptr'];
const FAMILIES = { '4': 4, '6': 6 } as const;

const vmSet: Command = {
  words: 'vm set',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Create a VM, or change its NICs, addresses, or names',
  flags: [
    { ...NETWORK_FLAG, kind: 'list', help: "Add networks to the VM's first NIC; NET- releases its address there" },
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
      help: 'Add or change a NIC: NAME,network=NET, optionally with mac=, ip=, pool=, vrf=, primary=yes|no|NET; NAME- removes it, and a new NAME with its ip= renames it',
    },
    {
      ...ONLY_FLAG,
      help: 'Release the NICs and networks that the command omits; with --aliases, drop the other names',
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
  flagGroups: {
    Addresses: ['pool', 'ttl', 'vrf'],
    DNS: ['aliases', 'ptr'],
    Hypervisor: ['host', 'migrating', 'force'],
  },
  examples: [
    'vm set web1 --network lan,lan6 --mac auto --hostname web1',
    'vm set db1 --nic eth0,network=lan,mac=auto --nic eth1,network=storage,ip=10.2.0.7',
    'vm set web1 --nic eth1,network=storage',
    'vm set web1 --nic eth1-',
    'vm set web1 --ip 10.1.0.50 --replace',
    'vm set web1 --hostname shop1',
    'vm set web1 --aliases www,shop',
  ],
  takesOnlyVmIds: (input) => actionOf(input) === declare && !input.on('replace'),
  run: async (context) => {
    if (context.input.flags.network === undefined) requireListForOnly(context.input, vmSet.flags);
    const vm = await actionOf(context.input)(context);
    const facts = vmFactsOf(vm);
    for (const [name, text] of releasesOf(vm)) facts.push([name, await context.out.named(text)]);
    await context.out.value(vm, vmTitleOf(`VM ${vm.vm_id}`, vm), facts);
    return 0;
  },
};

function actionOf(input: Input): (context: Context) => Promise<DeclaredVm> {
  if (input.list('network') !== undefined || input.list('nic')?.some((part) => /=|-$/.test(part))) return declare;
  if (input.on('replace')) return replaceAddresses;
  return NAMING_FLAGS.some((name) => input.flags[name] !== undefined) ? updateNames : declare;
}

async function declare(context: Context): Promise<DeclaredVm> {
  const { input, client } = context;
  if (input.flags.network === undefined && input.flags.nic === undefined) refuseWithoutNics(input);
  const request = defined({
    hostname: input.text('hostname'),
    ...readNameFlags(input),
    host: input.text('host'),
    migrating: input.switch('migrating'),
    force: input.switch('force'),
    replace: input.switch('replace'),
    ttl: input.seconds('ttl'),
  });
  const nics = nicsOf(input);

  const service = await client();
  const options = optionsOf(input);
  const { operand = '' } = input;
  const set = 'nics' in nics ? nics.nics : (nics.nic_changes.set ?? []);
  const mayCreate = !request.replace && set.some(({ networks = [] }) => networks.length > 0);
  if (mayCreate && isOnTerminal(context)) await refuseNameOfVm(context, operand);
  const id = mayCreate ? operand : await ownVmIdOf(service, operand, options.vrf);
  // Check that the VM exists. Otherwise, a misspelled name would create a second VM.
  if (!mayCreate) await service.vms.get(id, { vrf: options.vrf });
  if (id !== operand && !options.dry_run) {
    await confirmOmittedNics(
      context,
      await service.vms.set(id, { ...request, ...nics }, { ...options, dry_run: true }),
    );
  }

  const vm = await service.vms.set(id, { ...request, ...nics }, options);
  if (vm.dry_run) return vm;

  const requested = [...set.flatMap(({ ips }) => ips ?? []), ...(vm.kept ?? [])];
  const chosen = vm.nics.flatMap(({ addresses }) => addresses).filter(({ ip }) => !requested.includes(ip));
  await warnOfRouterAddresses(context, chosen);
  await warnOfUnnamedNic(context, vm);
  return vm;
}

/** Prints the line that changes only the address, host, or MAC. Adding --network to a VM's name would create a second VM. */
function refuseWithoutNics({ operands, flags }: Input): void {
  const [only, second] = vmSet.flags.filter(({ name }) => !['vrf', 'dry-run'].includes(name) && name in flags);
  const lines: Readonly<Record<string, string>> = {
    ip: commandLine('vm set', { operands, flags }, ['--replace']),
    host: commandLine('vm move', { operands, flags: { ...flags, host: undefined, to: flags.host } }),
    ...(!('dry-run' in flags) && { mac: commandLine('allocation edit', { operands, flags }) }),
  };
  const line = only && !second ? lines[only.name] : undefined;
  if (only && line !== undefined) {
    throw flagError(only.name, `needs --network to declare a VM. ${didYouMeanLines([line])}`);
  }
}

async function replaceAddresses({ input, client }: Context): Promise<DeclaredVm> {
  const ips = input.list('ip');
  const [nic, second] = input.list('nic') ?? [];
  if (!ips) throw missingInputError('the new address', 'vm set web1 --ip 10.1.0.50 --replace');
  if (second !== undefined) throw flagError('nic', 'can choose only one NIC for --ip');
  allowWithoutNics(input, ['ip', 'replace', 'nic']);
  const service = await client();
  const options = optionsOf(input);
  const id = await ownVmIdOf(service, input.operand ?? '', options.vrf);
  return service.vms.replaceAddresses(id, { ips, ...defined({ nic }) }, options);
}

async function updateNames({ input, client }: Context): Promise<DeclaredVm> {
  allowWithoutNics(input, [...NAMING_FLAGS, 'only']);
  const hostname = input.text('hostname');
  const names = readNameFlags(input);
  const options = optionsOf(input);
  const service = await client();
  const id = await ownVmIdOf(service, input.operand ?? '', options.vrf);
  return service.vms.update(id, { ...defined({ hostname }), ...names }, options).catch((error: unknown) => {
    if (hostname === undefined || !(error instanceof ApiError) || error.code !== 'allocation_not_found') throw error;
    throw new PoolError(
      'usage',
      `${error.message}. To create the VM, list its NICs with --network or --nic`,
      {},
      error,
    );
  });
}

/** Refuses every flag of `vm set` except `flags`, --vrf, and --dry-run, because the others need a NIC. */
function allowWithoutNics(input: Input, flags: readonly string[]): void {
  const allowed = [...flags, 'vrf', 'dry-run'];
  const other = vmSet.flags.find(({ name }) => !allowed.includes(name) && input.flags[name] !== undefined);
  if (other) {
    throw flagError(other.name, 'needs a NIC of the VM: omit it, or name one with --network or --nic');
  }
}

const vmMove: Command = {
  words: 'vm move',
  group: 'Addresses',
  operand: '[vm]',
  help: 'Assign a VM, or all VMs of a hypervisor, to another hypervisor',
  unknownFlagHints: {
    '--network':
      'vm move changes only the hypervisor. If an agent serves the VM, connect its NIC to the other network in libvirt or Proxmox, and ' +
      'start it again. If a hook starts it, stop it, release its address, and start it with the other network in IPPOOL_VM_NETWORK. ' +
      'Otherwise, get its ID from ippool vm show, and see the effect first with: ippool vm set ID --network NEW,OLD- --dry-run',
  },
  flags: [
    { name: 'to', kind: 'text', help: 'Hypervisor that gets the VMs' },
    { name: 'from', kind: 'text', help: 'Move all VMs of this hypervisor, or the given VM only if it is there' },
    { name: 'force', kind: 'switch', help: 'Even if their hypervisor was not declared dead; stop the guests first' },
    VRF_FLAG,
    DRY_RUN_FLAG,
  ],
  examples: ['vm move web1 --to hv2', 'vm move --from hv1 --to hv2'],
  run: async (context) => {
    const { input, out, client } = context;
    const host = input.text('to');
    const from = input.text('from');
    const options = optionsOf(input);
    if (host === undefined) throw missingInputError('the new hypervisor', 'vm move web1 --to hv2');
    const request = { host, force: input.on('force') };
    if (input.operand !== undefined) {
      const id = await vmIdOf(await client(), input.operand, options.vrf);
      const vm = await (await client()).vms.move(id, { ...request, ...defined({ from }) }, options);
      await out.value(vm, describeMove(vm, host));
      return 0;
    }
    if (from === undefined) throw missingInputError('a VM or --from', 'vm move --from hv1 --to hv2');
    return moveAll(context, { ...request, from });
  },
};

/** Moves all VMs of a host, and reports those that are done even if the service fails halfway. */
async function moveAll(
  { input, out, client, printError }: Context,
  request: { readonly host: string; readonly from: string; readonly force: boolean },
): Promise<number> {
  const moved: MovedVm[] = [];
  const refused: string[] = [];
  let code = 0;

  try {
    for await (const outcome of (await client()).vms.moveEach(request, optionsOf(input))) {
      if ('error' in outcome) {
        refused.push(outcome.vm_id);
        printError(outcome.error);
        code ||= exitCodeOf(outcome.error);
      } else {
        moved.push(outcome);
        if (!out.isJson) await out.value(outcome, describeMove(outcome, request.host));
      }
    }
  } catch (error) {
    if (out.isJson && moved.length > 0) await out.json({ moved, refused });
    throw error;
  }

  if (out.isJson) await out.json({ moved, refused });
  else if (moved.length + refused.length === 0) await out.line(`Host ${request.from} has no VMs.`);
  return code;
}

const vmRestore: Command = {
  words: 'vm restore',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Bring back a deleted VM with its addresses, by ID or host name',
  flags: [
    { name: 'ip', kind: 'list', help: 'Bring back only these former addresses; the VM keeps those that it has' },
    VRF_FLAG,
    DRY_RUN_FLAG,
  ],
  examples: ['vm restore web1', 'vm restore web1 --ip 10.1.0.7'],
  run: async (context) => {
    const { input, out, client } = context;
    const service = await client();
    const options = { ...optionsOf(input), ips: input.list('ip') };
    const id = await formerVmIdOf(service, input.operand ?? '', options.vrf);
    const vm = await service.vms.restore(id, options);

    if (!vm.dry_run) await warnOfUnnamedNic(context, vm);
    await out.value(vm, vmTitleOf(`VM ${vm.vm_id} ${vm.restored ? 'restored' : 'was already restored'}`, vm), [
      ...vmFactsOf(vm),
      [options.ips ? 'Released at' : 'Deleted at', vm.deleted_at],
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
  usesAgentSettings: 'unless-local',
  run: async (context) => {
    const { input, out, client } = context;
    const service = await client();
    const vrf = input.text('vrf');
    const { operand: text = '' } = input;
    const vm = await service.vms.get(await vmIdToShow(context, text), { vrf }).catch(async (error: unknown) => {
      const { withLineFor } = await import('../advice/mistaken-operand.ts');
      throw await withLineFor(context, error, { address: lineInVrf(input, 'address', text) });
    });
    await out.value(vm, `VM ${vm.vm_id}`, [['VMID', out.stdout.isTTY ? vm.proxmox_vmid : undefined], ...vmFactsOf(vm)]);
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
    ...viewFlags(sortColumnsOf(vmLayoutOf([]))),
  ],
  examples: ['vm list --host hv1'],
  usesAgentSettings: 'unless-local',
  missingFolder: 'empty',
  run: async (context) => {
    const [network, host, hostname, vrf] = ['network', 'host', 'hostname', 'vrf'].map((name) =>
      context.input.text(name),
    );
    await printVms(context, { network, host, hostname, vrf });
    return 0;
  },
};

const vmDelete: Command = {
  words: 'vm delete',
  aliases: ['vm rm', 'vm remove'],
  group: 'Addresses',
  operand: '<vm>...',
  help: 'Release all addresses of VMs, by ID or (on a terminal) host name',
  flags: [
    { name: 'host', kind: 'text', help: 'Release nothing if the VM runs on another hypervisor' },
    VRF_FLAG,
    { name: 'all-vrfs', kind: 'switch', help: 'Release addresses of several VRFs, tenants, or hosts at once' },
    IGNORE_FLAG,
  ],
  examples: ['vm delete web1'],
  takesOnlyVmIds: true,
  run: async (context) => {
    const { input } = context;
    const options = { host: input.text('host'), vrf: input.text('vrf'), all_vrfs: input.switch('all-vrfs') };
    const service = await context.client();
    const removeById = async (id: string) => {
      const isRunning = await askIfGuestRuns(service, id, options.vrf);
      await service.vms.delete(id, options);
      if (isRunning) warnOfRunningGuest(context, id, lineInVrf(input, 'vm restore', id));
    };
    const remove = (name: string) =>
      removeById(name).catch(async (error: unknown) => {
        const lineFor = (vm_id: string | undefined) =>
          vm_id === undefined || vm_id === name
            ? undefined
            : commandLine('vm delete', { operands: [vm_id], flags: input.flags });
        const question = 'Delete this VM, and release its addresses?';
        const { vm_id } = await confirmByName(context, error, { name, question, lineFor });
        return removeById(vm_id ?? name);
      });
    const removals = input.operands.map((name) => ({ name, remove: () => remove(name) }));
    return removeEach(context, ['VM', 'deleted'], () => Promise.resolve(removals));
  },
};

const vmConfig: Command = {
  words: 'vm config',
  group: 'Addresses',
  operand: '<vm>',
  help: "Print the network configuration for a VM's guest, or write a cloud-init seed",
  flags: [
    {
      name: 'format',
      kind: 'text',
      choices: CONFIG_FORMATS,
      fallback: 'cloud-init',
      help: `Format: ${CONFIG_FORMATS.join(', ')}`,
    },
    { name: 'seed', kind: 'text', completes: 'folder', help: 'Write a NoCloud seed for cloud-init to this folder' },
    { name: 'nic', kind: 'text', allowsEmpty: true, help: 'Only the NIC with this name' },
    { name: 'family', kind: 'text', choices: ['4', '6'], help: 'Only IPv4 or only IPv6 addresses' },
    VRF_FLAG,
  ],
  examples: ['vm config web1 --seed ./seed', 'vm config web1 --format kernel-ip --family 4'],
  run: async ({ input, out, client }) => {
    const format = input.oneOf('format', CONFIG_FORMATS) ?? 'cloud-init';
    const folder = input.text('seed');
    if (folder !== undefined && !format.startsWith('cloud-init')) {
      throw flagError('seed', `cannot be combined with --format ${format}`);
    }
    const family = input.oneOf('family', ['4', '6']);
    const options = { nic: input.text('nic'), family: family && FAMILIES[family], vrf: input.text('vrf') };
    const id = await shownVmIdOf(await client(), input.operand ?? '', options.vrf);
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
