import type { Delivered } from '../../../core/store/delivered.ts';

/** Counts the changes since the process started, by event type. Changes made by other nodes are included. */
export class ChangeCounts {
  readonly byType = new Map<string, number>();

  /** This is cheap enough to run synchronously, instead of in a later turn of the event loop like a listener of the feed. */
  add({ source, events }: Delivered): void {
    if (source === 'replay') return;
    for (const { type } of events) this.byType.set(type, (this.byType.get(type) ?? 0) + 1);
  }
}
