import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import { Indexer } from '../../../../src/core/store/history-index/history-index.ts';
import { event } from '../history.conformance.ts';

export const MAC = '52:54:00:00:00:01';
/** An event without a network, which the searches of these tests leave out. */
export const ROUTINE = event({ type: 'container_updated', network: undefined });
/** The events of three parts of a history. */
export const PARTS = [
  [event({ vm_id: 'a', hostname: 'Web', mac: MAC })],
  [ROUTINE],
  [event({ type: 'container_added', network: undefined })],
];
/** Searches of those parts, each with the numbers of the records that it finds. */
export const SEARCHES = [
  [{ hostname: 'web.' }, [1]],
  [{ mac: MAC }, [1]],
  [{ hostname: 'typo' }, []],
  [{ exceptTypes: [ROUTINE.type] }, [3, 1]],
] as const;

/** Turns the stored index of some events into the one that releases before 0.4.0 wrote for them. */
export async function earlierIndex(stored: string, events: readonly DomainEvent[]): Promise<string> {
  const { names: _, types: __, crc: ___, ...index } = JSON.parse(stored) as Record<string, unknown>;
  const indexer = new Indexer();
  for (const each of events) indexer.add({ ...each, hostname: undefined, mac: undefined });
  return JSON.stringify({ ...index, bloom: await indexer.index(0).filter.text() });
}
