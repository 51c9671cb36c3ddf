// An agent's notes travel in a header, so the service and the agent both keep them short. core/roster/note.ts has their format.

/** The room for the names in one note, in characters. Three agents with the longest names fit. */
export const MAX_NAMES_LENGTH = { agents: 800, scripts: 500 } as const;
/** The rest of a note usually has about 30 characters, and more with the name of a tenant. */
export const MAX_NOTE_LENGTH = MAX_NAMES_LENGTH.agents + MAX_NAMES_LENGTH.scripts + 300;
/** The limit for all notes together, so that the headers of a request stay below 4 KiB. */
export const MAX_NOTES_LENGTH = 2048;

export function withoutNames(note: string): string {
  return note.replace(/~[^~]*$/, '~');
}
