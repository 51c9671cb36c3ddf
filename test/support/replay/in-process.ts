import type { OpenJournal } from './observe.mjs';
import { ServedFolder } from './replay.ts';

/** Makes closing a journal in this process fail unless the journal replays to the live state. */
export function replayOnClose({ dir, position, state }: OpenJournal): () => Promise<void> {
  const folder = new ServedFolder(dir, position());
  return () => {
    const lines = state();
    return folder.assertReplays(lines && { position: position(), lines: [...lines] });
  };
}
