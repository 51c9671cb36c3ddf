import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import type { ColumnChoice, Fields, Vocabulary } from '../formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { onOneLine } from '../formats/spelling.ts';
import { nearestHostName } from '../../base/net/host-name.ts';
import { choiceError } from './choices.ts';

// Columns that become labels, as with `--map Owner=label:owner`.

const PREFIX = 'label:';
const KEY = /^[A-Za-z0-9](?:[\w./-]{0,61}[A-Za-z0-9])?$/;

/** The placeholder for all label fields in the list of fields that `--map` accepts. */
export const ANY_LABEL = `${PREFIX}KEY`;

/** Returns the key of a field such as `label:owner`, or undefined if the field is not a label. */
export function labelKeyOf(field: string): string | undefined {
  return field.startsWith(PREFIX) ? field.slice(PREFIX.length) : undefined;
}

/** The label that is named after a column, such as `label:cost-center` for `Cost center`. */
export function labelFieldFor(heading: string, index: number): string {
  return PREFIX + (nearestHostName(heading.replaceAll('.', ' '))?.toLowerCase() ?? `column-${index + 1}`);
}

/** @throws PoolError `usage` */
export function checkLabelField(field: string): void {
  const key = labelKeyOf(field) ?? '';
  if (!KEY.test(key)) {
    throw choiceError('map', `needs a label of 1 to 63 letters, digits, and . _ / -, not ${quotedExcerpt(key)}`);
  }
  if (key.startsWith('ippool/')) {
    throw choiceError('map', `cannot set ${key}: choose a label without the prefix ippool/`);
  }
}

export function labelFieldsOf(choices: readonly ColumnChoice[]): Vocabulary {
  return Object.fromEntries(choices.flatMap(({ field }) => (labelKeyOf(field) === undefined ? [] : [[field, []]])));
}

/** Adds the cells of the label columns to the field `labels`. They replace a label with the same key. */
export function withLabels(values: Fields, choices: readonly ColumnChoice[]): Fields {
  const added = choices.flatMap(({ field }) => {
    const key = labelKeyOf(field);
    const cell = values[field];
    return key === undefined || cell === undefined ? [] : formatMetadata('labels', { [key]: onOneLine(cell) });
  });
  return added.length === 0 ? values : { ...values, labels: [values.labels ?? [], added].flat().join() };
}
