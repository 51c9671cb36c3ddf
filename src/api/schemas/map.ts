import type { Static } from 'typebox';
import * as Type from 'typebox';
import { invalid } from '../fields.ts';
import type { ParameterType } from '../operations/parameter.ts';

// A network as a picture.

/** The most cells of a map: 64 rows of 64, each large enough to point at. */
export const MAX_CELLS = 4096;

const SUBJECTS = ['use', 'age', 'role', 'purpose', 'environment'] as const;

/** What the letters of a map stand for. */
export const SUBJECT: ParameterType<(typeof SUBJECTS)[number] | `label:${string}`> = {
  schema: { type: 'string', pattern: `^(?:${SUBJECTS.join('|')}|label:.+)$` },
  parse(name, text) {
    const known = SUBJECTS.find((subject) => subject === text);
    if (known) return known;
    if (/^label:./.test(text)) return text as `label:${string}`;
    throw invalid(name, `it must be one of ${SUBJECTS.join(', ')}, or label:KEY such as label:team`);
  },
};

export const NetworkMap = Type.Object({
  network_id: Type.String(),
  cidr: Type.String(),
  prefix: Type.String({ description: 'the part that the map shows' }),
  cell_prefix_length: Type.Integer({ description: 'a cell is a block with this prefix length' }),
  marks: Type.String({
    description:
      'a character for each cell, by address: . free, x reserved or excluded, c cooling, and 1 (a little) to 9 (all) in use; with by, a letter instead of the number, * for any other value, and - for none',
  }),
  values: Type.Array(Type.String(), { description: 'what the letters A, B, … stand for' }),
});
export type NetworkMap = Static<typeof NetworkMap>;
