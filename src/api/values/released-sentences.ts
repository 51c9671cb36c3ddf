/*
 * Stored reports from before 2.0.0 have only sentences where later ones also have fields, and the API lets an agent omit those fields.
 * This is the only file that reads such a sentence, and its patterns never change.
 */
import { parseCidr } from '../../base/net/cidr.ts';
import type { WithRemedy } from '../../base/remedy.ts';
import type { ProblemDetails } from './problem-details.ts';

const LOSS = /^VM (\S+)(?: \((\S+)\))? has lost the address ([^\s,]+)/;
const STILL_IN_USE = ', but its guest may still use it';
const PORT = /^The ports? .* cut off\. /;
const BINDING = /^(?:Network .* not found in|No network of) the VRF /;
const STARTING = '. The agent has just started, so the host may still be booting';

/** Decodes a host's problem. An unknown sentence is of the kind `other`. */
export function detailsOfSentence(text: string): ProblemDetails {
  const networks = (text.match(/[\da-f.:]{2,45}\/\d{1,3}/g) ?? []).filter((word) => parseCidr(word));
  return {
    ...subjectOf(text),
    ...(networks.length > 0 && { networks }),
    ...(text.endsWith(STARTING) && { is_starting: true }),
  };
}

/** Splits a problem into its first sentence, which is the cause, and the remedy. */
export function reportedProblem(text: string): { readonly cause: string } & WithRemedy {
  const end = text.indexOf('. ');
  return end === -1 ? { cause: text } : { cause: text.slice(0, end), remedy: text.slice(end + 2) };
}

/** Decodes the problem of a guest in a Proxmox node's inventory. */
export function kindOfGuestSentence(text: string): 'stopped_copy' | 'unserved' {
  return text.endsWith('. The copy is not running') ? 'stopped_copy' : 'unserved';
}

function subjectOf(text: string): ProblemDetails {
  const [, lostBy, hostname, ip] = LOSS.exec(text) ?? [];
  if (lostBy !== undefined && ip !== undefined) {
    const kind = text.includes(STILL_IN_USE) ? 'lost_address' : 'changed_address';
    return { kind, vm_id: lostBy, ...(hostname !== undefined && { hostname }), ip };
  }

  const [, vm_id, second] = /^VM (\S+?):? (probably runs on both )?/.exec(text) ?? [];
  if (vm_id !== undefined) return { kind: second === undefined ? 'vm' : 'second_guest', vm_id };

  if (text.startsWith('Further VMs have lost addresses: ')) return { kind: 'further_losses' };
  if (PORT.test(text)) return { kind: 'port', networks: [] };
  if (BINDING.test(text)) return { kind: 'binding', networks: [] };
  return { kind: text.startsWith('dnsmasq is not running') ? 'dnsmasq' : 'other' };
}
