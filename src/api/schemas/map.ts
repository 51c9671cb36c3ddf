import type { Static } from 'typebox';
import * as Type from 'typebox';
import { invalid } from '../validation/fields.ts';
import type { ParameterType } from '../operations/parameter.ts';

// The map of a network, which shows its usage as a grid of cells.

/** Maximum number of cells in a map: 64 rows of 64, so that each cell is still large enough to point at. */
export const MAX_CELLS = 4096;

const SUBJECTS = ['use', 'age', 'role', 'purpose', 'environment'] as const;

/** The property by which the cells of a map are classified, such as `age` or `label:team`. */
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
  prefix: Type.String({ description: 'the prefix that the map shows' }),
  cell_prefix_length: Type.Integer({ description: 'the prefix length of each cell' }),
  marks: Type.String({
    description:
      'one character per cell, in address order: . free, x reserved, excluded, or withheld, c cooling, ' +
      'and 1 (barely used) to 9 (full); with by, a letter replaces the digit, * means any other value, and - means no value',
  }),
  values: Type.Array(Type.String(), { description: 'what the letters A, B, … stand for' }),
});
export type NetworkMap = Static<typeof NetworkMap>;
