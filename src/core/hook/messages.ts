// What a hook tells its user.
import { PoolError } from '../../base/errors.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { OfferAnswer } from '../host-lists/offer.ts';
import type { HookCall } from './call.ts';
import type { SavedFile } from './folder.ts';

/** The shell is slow with a long answer, and nobody reads more. */
const MAX_WARNINGS = 50;

export const NOT_OFFERED =
  "ippool could not take the saved responses: if it has just lost data, another VM may have this VM's address";

/** Returns why a call cannot speak for its host, and the remedy, as a clause that follows "hv1 has reported, but". */
export function obstacleOf(call: HookCall, unreadable: readonly SavedFile[]): string | undefined {
  if (call.unusable !== undefined) return unusableText(call.unusable);
  if (call.files === 'none') return 'ippool could not take its saved responses. Run vm-hook.sh offer on that host';
  // A note is no excuse: it may be from before the host has moved to the other URL.
  if (call.otherFolder !== undefined) return otherUrlText(call.otherFolder, call.folder);
  return unreadable[0] && damagedText(call, unreadable[0]);
}

export function unusableText(reason: string): string {
  return (
    `${reason}, so addresses are not saved and cannot come back after a loss. ` +
    "Run the hook as the folder's owner, or set IPPOOL_RUN_DIR to a real folder that its user owns"
  );
}

export function otherUrlText(other: string, folder: string): string {
  const from = shellWord(other);
  return (
    `${other} has responses from another URL, which are not offered. ` +
    "If this host uses two services, give each its own IPPOOL_RUN_DIR, and move that folder to the same place in the other service's. " +
    `If the service has moved, take them over, as the hook's user: cp -pu ${from}/* ${shellWord(folder)}/ && rm -r ${from}`
  );
}

export function damagedText({ folder }: HookCall, { name }: SavedFile): string {
  return `${folder}/${name} is incomplete or unreadable: repeat that VM's start if it runs, or else delete the file`;
}

interface StartedVm {
  readonly vmId: string;
  /** The addresses of the files that the start has replaced, and the addresses that the VM has now. */
  readonly replaced: ReadonlySet<string>;
  readonly current: ReadonlySet<string>;
}

/** Returns the warnings of an offer. Their remedies need the saved response, so an address whose file is replaced gets another warning. */
export function offerWarningsOf({ messages }: OfferAnswer, started?: StartedVm): string[] {
  const isOwn = ({ vm_id, owner }: OfferAnswer['messages'][number]): boolean =>
    started !== undefined && [vm_id, owner].includes(started.vmId);

  const ordered = [...messages.filter(isOwn), ...messages.filter((each) => !isOwn(each))];
  const texts = ordered.flatMap(({ vm_id, ip, text }) => {
    if (vm_id !== started?.vmId || !started.replaced.has(ip)) return text;
    if (started.current.has(ip)) return [];
    return `${vm_id} has lost ${ip}, which another VM may have or get. If its guest runs, restart it with the address from this call.`;
  });

  if (texts.length <= MAX_WARNINGS) return texts;
  const rest = texts.length - MAX_WARNINGS;
  return [...texts.slice(0, MAX_WARNINGS), `There are ${rest} more warnings, which appear once these are resolved`];
}

export function deferredText(vmId: string): string {
  return `${vmId} keeps its addresses until the other hosts have reported, because ippool has lost data, and the VM may have moved to one of them. Its release must be repeated then`;
}

export function unknownOriginText(vmId: string): string {
  return `${vmId} keeps its addresses until this host's next call shows whether the hook has chosen them: upgrade vm-hook.sh here`;
}

export function hasLeftText(vmId: string, host: string): string {
  return (
    `Nothing was released: ippool has lost data, and ${host} has started ${vmId} too, so its addresses are now recorded there. ` +
    `If the VM no longer exists, run: ippool release --vm ${shellWord(vmId)}`
  );
}

/** Words the refusal of a VM that runs on another host in the terms of the hook. */
export function hookRefusalOf(refusal: PoolError | undefined): PoolError | undefined {
  if (refusal?.details.field !== 'take_over') return refusal;
  const { vm_id, host } = refusal.details;
  const text =
    `${String(vm_id)} runs on host ${String(host)}. If this is another VM, give it another ID, such as its UUID. ` +
    'If it is the same VM, run "vm-hook.sh stop" there, or use migrate-begin for a live migration. ' +
    'If that host is down, repeat this call with IPPOOL_TAKE_OVER=1';
  return new PoolError(refusal.code, text, refusal.details);
}

/** Returns the warning for a release that was refused for a harmless reason, and undefined for other errors. */
export function releaseWarningOf({ code, message, details }: PoolError): string | undefined {
  if (code === 'address_mismatch') {
    return `${message}. If the VM has not started again, release its current address with a call without an IP.`;
  }
  if (code !== 'host_mismatch') return undefined;
  const ifSame = `If both names mean this host, set IPPOOL_HYPERVISOR to ${String(details.host)} and repeat this call.`;
  return `${message}. That is normal after a migration. ${ifSame}`;
}
