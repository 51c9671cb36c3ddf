// Warns when a command has treated a text as the ID of one VM, although that text is also the host name or the VMID of another VM.
import type { Client } from '../../client/client.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { additionalNicName } from '../../core/pool/owner/nic-name.ts';
import { isUuid } from '../../base/uuid.ts';
import { commandLine, connectionFlagsOf, lineInVrf } from '../advice/command-line.ts';
import { type Command, type Context } from '../command.ts';
import { hostNameFact, idsNamed, isOnTerminal, livingNamesakeOf, wasId } from './find-vm.ts';
import type { Input } from '../parse/input.ts';

/** With more IDs than this, listing all VMs once is cheaper than a search for each ID. */
const MAX_SEARCHES = 10;
/** The maximum number of a VM's addresses that are read to find an unused name for a new NIC. */
const MAX_ADDRESSES = 100;
/**
 * The commands that allocate an address. If the wrong VM got it, the warning suggests moving the address instead of repeating the command,
 * which would fail because the address is taken.
 */
const GIVING: readonly string[] = ['allocate', 'allocation claim'];
/** The commands that use `vmIdToShow`, beside `why`, which prefers a living VM in a pipe too. */
const SHOWING: readonly string[] = ['list', 'vm show'];
const RELEASING: readonly string[] = ['release', 'vm delete'];

/**
 * Warns if a text that the command has used as a VM's ID is also the host name or the VMID of another VM, and suggests the command for that
 * other VM. Call it after the command has run.
 */
export async function warnOfNamesakes(command: Command, { input, out }: Context, client: Client): Promise<void> {
  const { words, takesOnlyVmIds = false } = command;
  const typed = hasVmOperand(command, input)
    ? input.operands
    : [input.flags.vm].filter((text) => typeof text === 'string');
  if (typed.length === 0) return;

  const vrf = input.text('vrf');
  const areIds = typeof takesOnlyVmIds === 'function' ? takesOnlyVmIds(input) : takesOnlyVmIds;
  for (const [text, ids] of await findNamesakes(client, typed, vrf, areIds)) {
    const [id = 'ID'] = ids.length === 1 ? ids : [];
    const prefersLiving = words === 'why' || (SHOWING.includes(words) && isOnTerminal({ out }));
    if (prefersLiving && (await livingNamesakeOf(client, text, vrf)) === id) {
      out.warn(`This is VM ${id}, whose host name is ${text}. A separate VM with the ID ${text} was deleted`);
      continue;
    }
    // The user has confirmed the name, so the command has acted on the VM that was meant.
    if (RELEASING.includes(words) && !input.on('ignore-not-found') && !(await wasId(client, text))) continue;
    const handover = GIVING.includes(words) ? await handoverOf(client, input, text, id) : undefined;
    const remedy = handover ? `To give the address to that VM, run: ${handover}` : adviceFor(id, command, input);
    out.warn(`${describeNamesakes(text, ids)}. ${remedy}`);
  }

  const [only = '', second] = typed;
  if (!areIds || second !== undefined || !/^\d+$/.test(only)) return;
  const guest = await client.vms.getByVmid(only, { vrf }).catch(() => undefined);
  if (guest && guest.vm_id !== only) {
    out.warn(
      `${only} was taken as the ID of a separate VM, but it is the VMID of ${guest.hostname ?? guest.vm_id}. ` +
        adviceFor(guest.vm_id, command, input),
    );
  }
}

function hasVmOperand({ operand = '' }: Command, { operands }: Input): boolean {
  return /^[<[]vm[>\]]/.test(operand) && operands.length > 0;
}

/** Suggests a command for the VM that the user may have meant. That VM is only a guess, so the command never releases or moves it. */
function adviceFor(id: string, command: Command, input: Input): string {
  const { words, flags } = command;
  if (RELEASING.includes(words)) {
    return `That VM keeps its addresses. To see them, run: ${lineInVrf(input, 'vm show', id)}`;
  }
  const again = hasVmOperand(command, input)
    ? { operands: [id], flags: input.flags }
    : { operands: input.operands, flags: { ...input.flags, vm: id } };
  if (!hasVmOperand(command, input) || !flags.some(({ name }) => name === 'dry-run')) {
    return `For that VM, the command is: ${commandLine(words, again)}`;
  }
  const preview = commandLine(words, { ...again, flags: { ...again.flags, 'dry-run': true } });
  return `To see what the command would do to that VM, run: ${preview}`;
}

/**
 * Builds the command that moves the only address of VM `from` to an additional NIC of VM `to`. Returns undefined unless `from` has exactly
 * one address, which is not floating, and `to` has an address in the same network.
 */
async function handoverOf(client: Client, input: Input, from: string, to: string): Promise<string | undefined> {
  const allocationsOf = async (vm_id: string) =>
    (await client.allocations.page({ vm_id, vrf: input.text('vrf') }, { limit: MAX_ADDRESSES }).catch(() => undefined))
      ?.rows ?? [];
  const [given, second] = await allocationsOf(from);
  if (!given || second || given.floating) return undefined;
  const { vrf, ip, network_id } = given;
  const nics = (await allocationsOf(to)).flatMap((each) => (each.network_id === network_id ? each.nic : []));
  if (nics.length === 0) return undefined;
  const flags = {
    vm: to,
    nic: additionalNicName(nics),
    force: true,
    ...(vrf !== DEFAULT_VRF && { vrf }),
    ...connectionFlagsOf(input),
  };
  return commandLine('allocation claim', { operands: [ip], flags });
}

/** As {@link warnOfNamesakes}, for the IDs in a file. */
export async function warnOfNamesakesIn(
  { input, out, client }: Context,
  file: string,
  typed: readonly string[],
): Promise<void> {
  for (const [text, ids] of await findNamesakes(await client(), typed, input.text('vrf'), true)) {
    out.warn(`${describeNamesakes(text, ids)}. If you meant that VM, use its ID in ${file}`);
  }
}

function describeNamesakes(text: string, ids: readonly string[]): string {
  return `${text} was taken as the ID of a separate VM, but ${hostNameFact(text, ids)}`;
}

/**
 * Maps each text to the other VMs that have it as their host name.
 *
 * @param areIds true if the command always treats a text as an ID; false if it does so only when a VM has had that ID
 */
async function findNamesakes(
  client: Client,
  typed: readonly string[],
  vrf: string | undefined,
  areIds: boolean,
): Promise<Map<string, string[]>> {
  const texts = new Set(typed.filter((text) => text !== '' && !isUuid(text)));
  const found = new Map<string, string[]>();
  try {
    const all = texts.size > MAX_SEARCHES ? await idsByHostName(client, vrf) : undefined;
    for (const text of texts) {
      const named = all ? (all.get(text.toLowerCase()) ?? []) : await idsNamed(client, text, vrf);
      const others = named.filter((id) => id !== text);
      if (others.length > 0 && (areIds || (await wasId(client, text)))) found.set(text, others);
    }
  } catch {
    // The command has done its work, so it must not fail for the sake of a warning.
  }
  return found;
}

async function idsByHostName(client: Client, vrf: string | undefined): Promise<Map<string, string[]>> {
  const ids = new Map<string, string[]>();
  for await (const { vm_id, hostname } of client.vms.list({ vrf })) {
    const name = hostname?.toLowerCase();
    if (name !== undefined) ids.getOrInsert(name, []).push(vm_id);
  }
  return ids;
}
