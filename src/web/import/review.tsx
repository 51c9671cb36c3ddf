import { useEffect, useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { describeNothing, hasInvalid, importOutcomeOf, importSentenceOf } from '../../importer/requests/outcome.ts';
import { NO_STRICT_REMEDY } from '../../importer/columns/choices.ts';
import { chosenSheets } from '../../importer/rows/tables.ts';
import type { Totals } from '../../importer/requests/totals.ts';
import { Check, CommandLine, counted, Pending } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { linkTo } from '../route.ts';
import { ImportColumns } from './columns.tsx';
import { MissingNetworks } from './missing-networks.tsx';
import { commandOf, ImportOptionsForm } from './options.tsx';
import { FirstRows, Notes } from './outcome.tsx';
import { type CheckedImport, type ImportChoices, type ImportPreview, previewOf, type Understood } from './preview.ts';
import { RouterOffer } from './routers.tsx';
import { reworded } from './wording.ts';

/** How long the user's choices must stay the same before the file is checked again, in milliseconds. */
const PAUSE_MS = 200;

const FORMAT_NAMES: Readonly<Record<string, string>> = {
  hosts: '/etc/hosts',
  ethers: '/etc/ethers',
  ansible: 'Ansible',
  hostsfile: 'dnsmasq',
};

const NO_CHOICES: ImportChoices = {
  format: undefined,
  columns: [],
  sheets: [],
  dates: {},
  vrfs: new Map(),
  skipsUnnamed: false,
  opensReservations: false,
};

/** An import that the user has confirmed. It has neither totals nor an error while it runs. */
interface Run {
  readonly totals?: Totals;
  readonly error?: unknown;
  /** Messages that say how far the import got, if it stopped partway. */
  readonly warnings: readonly string[];
}

/** Shows how a file is understood and what would happen, and imports it on request. */
export function Review({ client, file }: { readonly client: Client; readonly file: File }) {
  const [choices, setChoices] = useState(NO_CHOICES);
  const [preview, setPreview] = useState<ImportPreview>();
  const [run, setRun] = useState<Run>();
  useEffect(() => {
    let isCurrent = true;
    const check = () => previewOf(client, file, choices).then((next) => isCurrent && setPreview(next));
    const timer = setTimeout(() => void check(), PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [client, file, choices]);
  if (!preview) return <Pending error={undefined} />;

  const change = (some: Partial<ImportChoices>) => {
    setRun(undefined);
    setChoices({ ...choices, ...some });
  };
  const start = (checked: CheckedImport) => {
    const warnings: string[] = [];
    setRun({ warnings });
    checked
      .run((text) => warnings.push(text))
      .then(
        (totals) => setRun({ totals, warnings }),
        (error: unknown) => setRun({ error, warnings }),
      );
  };

  const { checked } = preview;
  const isChecking = preview.choices !== choices;
  const error = run?.error ?? preview.error;
  const totals = run?.totals ?? checked?.totals;
  const routers = checked?.rows?.routers ?? [];
  const remarks = [...new Set([...(run?.warnings ?? []), ...preview.warnings])];
  const isRunning = run !== undefined && !run.totals && run.error === undefined;
  const isDone = run?.totals?.refused.length === 0;
  const isImportable =
    checked?.totals.refused.length === 0 && Object.values(checked.totals.counts).some((count) => count > 0);

  return (
    <div class="review">
      <section>
        <h2>How the file is understood</h2>
        <fieldset disabled={isRunning || isDone}>
          <Understanding preview={preview} choices={choices} onChange={change} />
          <ImportOptionsForm choices={choices} tables={preview.tables} onChange={change} />
        </fieldset>
      </section>
      <section aria-busy={isChecking || isRunning}>
        <h2>{run?.totals ? 'What happened' : 'What will happen'}</h2>
        {error !== undefined && (
          <p class="problem" role="alert">
            {error instanceof Error ? reworded(error.message) : 'The import has failed: choose the file again'}
          </p>
        )}
        {totals && error === undefined && <Verdict totals={totals} checked={checked} isDry={!run?.totals} />}
        {!isRunning && !isDone && (
          <MissingNetworks
            rows={checked?.rows}
            chosen={choices.networks ?? []}
            onChange={(networks) => change({ networks })}
          />
        )}
        {remarks.length > 0 && (
          <ul class="caution">
            {remarks.map((text) => {
              const router = routers.find(({ warning }) => warning === text);
              if (!router) return <li key={text}>{reworded(text)}</li>;
              return <RouterOffer key={text} client={client} router={router} isImported={isDone} />;
            })}
          </ul>
        )}
        <p class="tools">
          {isDone ? (
            <>
              <a class="button primary" href={linkTo('networks')}>
                Show the networks
              </a>
              <a class="button" href={linkTo('allocations')}>
                Show the allocations
              </a>
            </>
          ) : (
            <>
              <button
                type="button"
                class="primary"
                disabled={isChecking || !isImportable || run !== undefined}
                onClick={() => checked && start(checked)}
              >
                {isRunning ? 'Importing …' : 'Import'}
              </button>
              <button type="button" disabled={isRunning} onClick={() => change({})}>
                Check again
              </button>
            </>
          )}
        </p>
        {totals && <Notes outcome={importOutcomeOf(totals, checked?.rows)} rows={checked?.rows} />}
        {checked?.rows && <FirstRows rows={checked.rows} list="networks" />}
        {checked?.rows && <FirstRows rows={checked.rows} list="allocations" />}
        <CommandLine text={commandOf(file.name, choices, consoleUrlOf(''))} />
      </section>
    </div>
  );
}

interface UnderstandingProps {
  readonly preview: ImportPreview;
  readonly choices: ImportChoices;
  readonly onChange: (change: Partial<ImportChoices>) => void;
}

function Understanding({ preview: { format, tables, understood }, choices, onChange }: UnderstandingProps) {
  if (tables.length > 0) {
    const sections = chosenSheets(tables, choices.sheets).flatMap((table): Understood[] => {
      const own = understood.filter((each) => each.table.sheet === table.sheet);
      return own.length > 0 ? own : [{ table, header: table.header }];
    });
    return (
      <>
        {sections.map((section, index) => (
          <ImportColumns
            key={index}
            understood={section}
            choices={choices.columns}
            onChange={(columns) => onChange({ columns })}
          />
        ))}
      </>
    );
  }

  if (format === 'json') return <p class="hint">It is JSON, whose fields need no interpretation.</p>;
  if (format === undefined || format === 'table' || format === 'workbook' || format.endsWith('-leases')) {
    return <p class="hint">No table was read.</p>;
  }
  return (
    <>
      <p class="hint">It has static hosts in the format of {FORMAT_NAMES[format] ?? format}.</p>
      <Check
        label="Host names are VM names"
        hint="Each address then belongs to the VM with that name."
        isChecked={choices.columns.length > 0}
        onChange={(isOn) => onChange({ columns: isOn ? [{ column: 'name', field: 'vm_id' }] : [] })}
      />
    </>
  );
}

interface VerdictProps {
  readonly totals: Totals;
  readonly checked: CheckedImport | undefined;
  readonly isDry: boolean;
}

function Verdict({ totals, checked, isDry }: VerdictProps) {
  const { refused, leftOut, lists } = importOutcomeOf(totals, checked?.rows);
  const records = lists.reduce((sum, { take, change }) => sum + take + change, 0);
  const nothing = describeNothing(totals, checked?.rows);

  if (nothing !== undefined) {
    return (
      <p class="problem" role="alert">
        <strong>{nothing}.</strong>
      </p>
    );
  }

  if (refused.length === 0) {
    return (
      <p class="outcome" role="status">
        <strong>{importSentenceOf(totals, leftOut.length, isDry ? 'Would import' : 'Imported')}.</strong>
        {isDry && ' Nothing has changed yet.'}
      </p>
    );
  }

  return (
    <p class="problem" role="alert">
      <strong>
        {totals.imported === 0 ? 'Nothing is imported' : 'The import stopped partway'}: {counted(refused.length, 'row')}{' '}
        refused.
      </strong>{' '}
      {isDry && records > 0 && `The other rows would add or change ${counted(records, 'record')}. `}
      {hasInvalid(refused) && 'Correct the meaning of the columns, or correct the file and choose it again.'}
      {checked?.rows && hasInvalid(refused) && ` ${reworded(NO_STRICT_REMEDY)}.`}
    </p>
  );
}
