import type { Delivered } from '../../store/delivered.ts';

/** How many changes there were since the start, by the type of their event; those of other nodes are included. */
export class ChangeCounts {
  readonly byType = new Map<string, number>();

  /** Costs so little that it needs no turn of its own, as a listener of the feed has. */
  add({ source, events }: Delivered): void {
    if (source === 'replay') return;
    for (const { type } of events) this.byType.set(type, (this.byType.get(type) ?? 0) + 1);
  }
}
