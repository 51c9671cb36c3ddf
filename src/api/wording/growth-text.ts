import type { Growth } from '../schemas/reshaping.ts';

/** Explains which addresses of an enlarged network cannot be allocated yet. The CLI and the console both show these notes. */
export function growthNotes({ reserved, held_back }: Growth): string[] {
  const notes = [`Reserved until every host reports that it serves the larger network: ${reserved.join(', ')}.`];
  if (held_back.length === 0) return notes;
  const held = `Held back as a former network or broadcast address: ${held_back.join(', ')}.`;
  return [...notes, `${held} You can remove that reservation once no machine has the old netmask.`];
}
