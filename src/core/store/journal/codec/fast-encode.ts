import type { DomainEvent } from '../../reducers.ts';
import type { AllocationEvent } from './allocation-event.ts';

/** Text that JSON does not escape. */
const PLAIN = /^[ !#-[\]-~]*$/;
/** The number of members that every event of the fast form has, including `type`. */
const REQUIRED_MEMBERS = 8;

/**
 * Encodes events as JSON. An `AllocationEvent` is built from cached pieces of text, because consecutive allocations usually differ only in
 * their address, VM, and host name. fast-decode.ts reads that form. All other events go through JSON.stringify.
 */
export class FastEncoder {
  #network = '';
  #begin = '';
  #nic = '';
  #actor = '';
  #requestId = '';
  #at = 0;
  #time = '0';
  #beforeTime = '';
  #afterTime = '';
  #end = '';

  /** An event as JSON; its members may be in another order than in the object. */
  encode(event: DomainEvent): string {
    if (!isAllocationEvent(event)) return JSON.stringify(event);
    const { network, ip, vm_id, nic, at, actor, request_id, hostname, requested } = event;
    if (!PLAIN.test(ip) || !PLAIN.test(vm_id) || (hostname !== undefined && !PLAIN.test(hostname))) {
      return JSON.stringify(event);
    }

    // Consecutive events share most of their text, so rebuild only the parts whose fields have changed.
    if (network !== this.#network || this.#begin === '') {
      this.#network = network;
      this.#begin = `{"type":"ip_allocated","network":${encodeString(network)},"ip":"`;
    }
    if (actor !== this.#actor || nic !== this.#nic || this.#end === '') {
      this.#nic = nic;
      this.#actor = actor;
      this.#beforeTime = `","nic":${encodeString(nic)},"at":`;
      this.#afterTime = `,"actor":${encodeString(actor)},"request_id":`;
      this.#end = '';
    }
    if (at !== this.#at) {
      this.#at = at;
      this.#time = JSON.stringify(at);
      this.#end = '';
    }
    if (request_id !== this.#requestId || this.#end === '') {
      this.#requestId = request_id;
      this.#end = this.#beforeTime + this.#time + this.#afterTime + encodeString(request_id);
    }

    const text = `${this.#begin}${ip}","vm_id":"${vm_id}${this.#end}`;
    const named = hostname === undefined ? text : `${text},"hostname":"${hostname}"`;
    return requested ? `${named},"requested":true}` : `${named}}`;
  }
}

/** Whether an event can take the fast path: it has all required members, and no others except `hostname` and `requested`. */
function isAllocationEvent(event: DomainEvent): event is AllocationEvent {
  if (event.type !== 'ip_allocated') return false;
  let required = 0;
  for (const name in event) {
    switch (name) {
      case 'type':
      case 'network':
      case 'ip':
      case 'vm_id':
      case 'nic':
      case 'at':
      case 'actor':
      case 'request_id':
        required++;
        break;
      case 'hostname':
      case 'requested':
        break;
      default:
        return false;
    }
  }
  return required === REQUIRED_MEMBERS;
}

function encodeString(text: string): string {
  return PLAIN.test(text) ? `"${text}"` : JSON.stringify(text);
}
