import type { Growth } from './schemas/reshaping.ts';

/** Says which addresses of a grown network no VM gets yet, for the command and the console. */
export function growthNotes({ reserved, held_back }: Growth): string[] {
  const notes = [`Reserved until every host reports that it serves the larger network: ${reserved.join(', ')}.`];
  if (held_back.length === 0) return notes;
  const held = `Held back as a former network or broadcast address: ${held_back.join(', ')}.`;
  return [...notes, `${held} You can remove that reservation once no machine has the old netmask.`];
}
