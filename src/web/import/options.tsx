import { useState } from 'preact/hooks';
import { RESERVE_CHOICES } from '../../importer/columns/choices.ts';
import { chosenSheets } from '../../importer/rows/tables.ts';
import { isChoiceOf } from '../../importer/formats/columns.ts';
import { DATE_ORDERS } from '../../importer/formats/date.ts';
import type { InputTable } from '../../importer/formats/table.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { Check, Dropdown, Field } from '../parts.tsx';
import { Folded } from '../settings/setting-field.tsx';
import type { ImportChoices } from './preview.ts';

const ORDERS = { '': 'Automatic', dmy: 'Day, month, year', mdy: 'Month, day, year', ymd: 'Year, month, day' } as const;

const RESERVED = {
  '': 'All, unless a network gets full',
  all: 'All',
  addresses: 'Only single addresses',
  none: 'None',
} as const;

interface OptionsProps {
  readonly choices: ImportChoices;
  /** The tables in the file. A workbook has one for each sheet. */
  readonly tables: readonly InputTable[];
  readonly onChange: (change: Partial<ImportChoices>) => void;
}

/** The advanced import options, which most files do not need. */
export function ImportOptionsForm({ choices, tables, onChange }: OptionsProps) {
  const sheets = tables.flatMap(({ sheet }) => sheet ?? []);
  const { dates, skipsUnnamed, isStrict, opensReservations } = choices;

  const [vrfs, setVrfs] = useState('');
  const rename = (text: string) => {
    setVrfs(text);
    const pairs = text.split('\n').flatMap((line) => {
      const [, from = line, to = ''] = /^(.+)=([^=]*)$/.exec(line) ?? [];
      return line.trim() === '' ? [] : [[from.trim(), to.trim()] as const];
    });
    onChange({ vrfs: new Map(pairs) });
  };

  const usual = chosenSheets(tables, []).flatMap(({ sheet }) => sheet ?? []);
  const read = choices.sheets.length === 0 ? usual : choices.sheets;
  const toggle = (sheet: string, isOn: boolean) => {
    const next = sheets.filter((each) => (each === sheet ? isOn : read.includes(each)));
    const headers = tables.filter((table) => next.includes(table.sheet ?? '')).map(({ header }) => header.cells);
    // Drop the column choices of deselected sheets, because the importer refuses a choice for a column that it does not read.
    const columns = choices.columns.filter((choice) =>
      headers.some((cells) => cells.some((heading, index) => isChoiceOf(choice, heading, index))),
    );
    // At least one sheet must stay selected, because an empty list would mean the default sheets.
    onChange(next.length === 0 ? {} : { sheets: next.join('/') === usual.join('/') ? [] : next, columns });
  };

  return (
    <div class="folds">
      <Folded
        title="Options"
        summary={`${sheets.length > 1 ? 'sheets, ' : ''}dates, VRF names, reservations, strictness`}
      >
        {sheets.length > 1 &&
          sheets.map((sheet) => (
            <Check
              key={sheet}
              label={`Read the sheet "${sheet}"`}
              isChecked={read.includes(sheet)}
              onChange={(isOn) => toggle(sheet, isOn)}
            />
          ))}
        <div class="pairs">
          <Dropdown<string>
            label="Order of dates"
            value={dates.order ?? ''}
            options={ORDERS}
            onChange={(order) => onChange({ dates: { ...dates, order: DATE_ORDERS.find((each) => each === order) } })}
          />
          <Field
            label="Time zone offset"
            value={dates.offset ?? ''}
            placeholder="Z or +01:00"
            onInput={(offset) => onChange({ dates: { ...dates, offset: offset.trim() || undefined } })}
          />
        </div>
        <Field
          label="New VRF names, one on each line"
          value={vrfs}
          onInput={rename}
          placeholder="Customer A=customer-a"
          isMultiline
        />
        <Dropdown<string>
          label="Reserve other used addresses"
          value={choices.reserve ?? ''}
          options={RESERVED}
          onChange={(value) => onChange({ reserve: RESERVE_CHOICES.find((each) => each === value) })}
        />
        <Check
          label="Leave out unnamed addresses"
          hint="A row that has only an address is free."
          isChecked={skipsUnnamed}
          onChange={(isOn) => onChange({ skipsUnnamed: isOn })}
        />
        <Check
          label="Record addresses in reservations"
          hint="Only in reservations that name no VM."
          isChecked={opensReservations}
          onChange={(isOn) => onChange({ opensReservations: isOn })}
        />
        <Check
          label="Strict"
          hint="Refuses another program's file if any row is invalid."
          isChecked={isStrict === true}
          onChange={(isOn) => onChange({ isStrict: isOn ? true : undefined })}
        />
        <Check
          label="Skip what is invalid"
          hint="Imports the rest of the file, and lists what is left out."
          isChecked={isStrict === false}
          onChange={(isOn) => onChange({ isStrict: isOn ? false : undefined })}
        />
      </Folded>
    </div>
  );
}

/** Returns the `ippool import` command that performs the same import. */
export function commandOf(
  file: string,
  { columns, sheets, dates, vrfs, networks = [], skipsUnnamed, isStrict, reserve, opensReservations }: ImportChoices,
  server: string,
): string {
  const words = [
    'ippool',
    'import',
    file.startsWith('-') ? `./${file}` : file,
    ...columns.map(({ column, field }) => `--map=${column}=${field}`),
    ...sheets.map((sheet) => `--sheet=${sheet}`),
    ...[...vrfs].map(([from, to]) => `--rename-vrf=${from}=${to}`),
    ...networks.map((cidr) => `--add-network=${cidr}`),
    ...(dates.order === undefined ? [] : [`--date-order=${dates.order}`]),
    ...(dates.offset === undefined ? [] : [`--utc-offset=${dates.offset}`]),
    ...(skipsUnnamed ? ['--skip-unnamed'] : []),
    ...(reserve === undefined ? [] : [`--reserve=${reserve}`]),
    ...(opensReservations ? ['--set-aside'] : []),
    ...(isStrict === undefined ? [] : [isStrict ? '--strict' : '--no-strict']),
    '--server',
    server,
  ];
  return words.map(shellWord).join(' ');
}
