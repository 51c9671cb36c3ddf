import { apiBreaks, requestBreaks } from './compare-api.ts';
import { formatBreaks } from './compare-formats.ts';
import { missingFrom, newTypes } from './compare.ts';
import { type Differences, readDifferences, unlisted } from './differences.ts';
import { readFixture } from './fixtures.ts';
import type { Api, Schema } from './surface/api.ts';
import type { Formats } from './surface/formats.ts';
import type { Types } from './surface/types.ts';

/** How a part of the surface differs from the previous release, apart from the deliberate differences. */
export function breaksOf(part: string, current: unknown, differences: Differences = readDifferences()): string[] {
  const breaks = compare(part, readFixture(part), current);
  // Stored data must always open, so no changelog can excuse a change of a released format.
  return part === 'formats' ? breaks : unlisted(breaks, differences);
}

function compare(part: string, recorded: unknown, current: unknown): string[] {
  if (part === 'api') return apiBreaks(recorded as Api, current as Api);
  if (part === 'formats') return formatBreaks(recorded as Formats, current as Formats);
  if (part === 'types') return newTypes(recorded as Record<string, Types>, current as Record<string, Types>);
  if (['agent', 'cni', 'helm'].includes(part)) return inputBreaks(part, recorded as WithSchema, current as WithSchema);
  return missingFrom(recorded, current, [part]);
}

interface WithSchema {
  readonly schema: Schema;
}

/** The schema of a file that users write may become more permissive, like that of a request. */
function inputBreaks(part: string, { schema, ...rest }: WithSchema, current: WithSchema): string[] {
  return [...requestBreaks(schema, current.schema, `${part} > schema`), ...missingFrom(rest, current, [part])];
}
