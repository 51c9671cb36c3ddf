import { isDeepStrictEqual } from 'node:util';
import { userLabelsOf } from '../../../../src/core/own-labels.ts';
import type { Failure } from '../failure.ts';
import type { Exchange } from '../history.ts';
import type { Json } from '../node.ts';
import type { Stored } from './stored.ts';

/** Reads what people have written, by a word that a request must contain to change it. */
const NOTES: Readonly<Record<string, (attributes: Json) => unknown>> = {
  description: ({ description }) => description,
  tags: ({ tags }) => tags,
  label: ({ meta }) => (Object.keys(userLabelsOf(meta)).length > 0 ? userLabelsOf(meta) : undefined),
  aliases: ({ meta }) => meta?.aliases,
};

/** The notes of a NIC or a device survive every commit that updates its address or gives it another, unless the request edits them. */
export function checkNotes(exchanges: readonly Exchange[], { commits }: Stored): Failure[] {
  const bodies = new Map(exchanges.map(({ id, requestBody }) => [id, JSON.stringify(requestBody ?? {})]));
  for (const events of commits) {
    for (const event of events) {
      const [before, after] = changeIn(events, event);
      const isLost = ([word, read]: [string, (typeof NOTES)[string]]) =>
        read(before) !== undefined &&
        !bodies.get(event.request_id)?.includes(word) &&
        !after.some((each) => isDeepStrictEqual(read(each), read(before)));
      const [lost] = (after.length > 0 && Object.entries(NOTES).find(isLost)) || [];
      if (lost === undefined) continue;
      const problem = `${event.type} of ${event.ip} has lost the ${lost} of ${event.vm_id || 'a device'}`;
      return [{ kind: 'lost', problem, ip: event.ip, requests: [event.request_id], at: event.at }];
    }
  }
  return [];
}

/** Returns the attributes of an allocation before an event, and those of its successors. Two addresses that become one are skipped. */
function changeIn(events: readonly Json[], event: Json): [Json, Json[]] {
  if (event.type === 'ip_updated') {
    return [Object.fromEntries(Object.entries(event.before ?? {}).filter(([, value]) => value !== null)), [event]];
  }
  if (event.type !== 'ip_released') return [{}, []];
  const ofNic = (type: string) =>
    events.filter(
      (each) => each.type === type && each.vm_id.toLowerCase() === event.vm_id.toLowerCase() && each.nic === event.nic,
    );
  const successors = ofNic('ip_allocated');
  return [event, successors.length < ofNic('ip_released').length ? [] : successors];
}
