import { PoolError } from '../../base/errors.ts';
import { type ColumnChoice, columnTitleOf, type InputColumn } from '../formats/columns.ts';
import type { DateStyle } from '../formats/date.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { isVrfName, VRF_RULE } from '../../base/net/vrf.ts';
import { shellQuoted } from '../../base/shell-quote.ts';

// The user's choices where a file is ambiguous. Messages refer to each choice by its flag of `ippool import`.

export const IMPORT_FORMATS = ['csv', 'json'] as const;

/** What an import reserves: even a range that fills its network, only single addresses, or nothing. */
export const RESERVE_CHOICES = ['all', 'addresses', 'none'] as const;

/** The remedy that ends a refusal over a cell, a row, or a table. */
export const NO_STRICT_REMEDY = 'To leave out what is invalid, run ippool import FILE --no-strict';

export interface ReadChoices {
  /** If undefined, the format is detected from the content. */
  readonly format: (typeof IMPORT_FORMATS)[number] | undefined;
  readonly columns: readonly ColumnChoice[];
  /** The sheets of a workbook to read. If the list is empty, all sheets are read. */
  readonly sheets: readonly string[];
  readonly dates: DateStyle;
  /** New names of VRFs, by their names in the file. */
  readonly vrfs: ReadonlyMap<string, string>;
  /** Whether rows that have only an address are free. */
  readonly skipsUnnamed: boolean;
  /** Whether something invalid stops the import. If undefined, that depends on the file and on what is invalid. */
  readonly isStrict?: boolean | undefined;
  /** If undefined, a range that would fill its network stops the import, and all else is reserved. */
  readonly reserve?: (typeof RESERVE_CHOICES)[number] | undefined;
  /** The CIDRs of networks to add, which the file does not describe. */
  readonly networks?: readonly string[] | undefined;
}

/** @returns the same choices. @throws PoolError `usage` */
export function validated(choices: ReadChoices): ReadChoices {
  const { offset } = choices.dates;
  if (offset !== undefined && !/^(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/i.test(offset)) {
    throw choiceError('utc-offset', `must be Z or an offset such as +01:00, not ${offset}`);
  }
  const invalid = [...choices.vrfs.values()].find((name) => !isVrfName(name));
  if (invalid !== undefined) throw choiceError('rename-vrf', `needs a new name of ${VRF_RULE}, not ${invalid}`);
  const malformed = choices.networks?.find((text) => !parseCidr(text));
  if (malformed !== undefined) {
    throw choiceError('add-network', `must be a network such as 10.0.1.0/24, not ${malformed}`);
  }
  return choices;
}

/** Whether any choice is about the columns, sheets, or VRFs of a table. */
export function isMapped({ columns, vrfs, sheets }: ReadChoices): boolean {
  return columns.length > 0 || vrfs.size > 0 || sheets.length > 0;
}

/** The flag that gives a column a meaning, for messages. */
export function mapFlag(column: InputColumn, field: string): string {
  return `--map ${shellQuoted(`${columnTitleOf(column)}=${field}`)}`;
}

export function choiceError(flag: string, rule: string): PoolError {
  return new PoolError('usage', `--${flag} ${rule}`, { field: `--${flag}` });
}
