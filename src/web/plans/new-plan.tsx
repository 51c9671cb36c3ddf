import { useState } from 'preact/hooks';
import type { Plan } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dropdown, ErrorMessage, Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { Texts } from '../settings/setting.ts';
import { PlanLayoutView } from './layout.tsx';
import { planRequestOf, suggestedNamesOf } from './request.ts';

const STRATEGIES = { priority: 'the most important', size: 'the largest', balanced: 'as many as possible' } as const;
const DIMENSIONS = [
  ['region', 'Regions', 'eu, us'],
  ['environment', 'Environments', 'prd, stg'],
  ['account', 'Accounts', 'aws:123456789012'],
] as const;
const NUMBERS = [
  ['min_hosts', 'Hosts', '500'],
  ['growth_factor', 'Growth factor', '1'],
  ['count', 'Networks', '1'],
  ['priority', 'Priority', '1'],
] as const;

/** The form for a plan, with a preview that changes nothing. */
export function NewPlan({ client }: PageProps) {
  const [texts, setTexts] = useState<Texts>({});
  const [strategy, setStrategy] = useState<Plan['strategy']>('priority');
  const [rows, setRows] = useState<readonly Texts[]>([{}]);
  const [preview, setPreview] = useState<{ readonly of: string; readonly plan: Plan }>();
  const [error, setError] = useState<unknown>();
  const [isSaving, setSaving] = useState(false);

  const request = { ...planRequestOf(texts, rows), strategy };
  const names = suggestedNamesOf(rows, texts.name);
  const key = JSON.stringify(request);
  const plan = preview?.of === key ? preview.plan : undefined;

  const bind = (name: string) => ({
    value: texts[name] ?? '',
    onInput: (text: string) => setTexts({ ...texts, [name]: text }),
  });
  const show = (event: SubmitEvent) => {
    event.preventDefault();
    setError(undefined);
    client.plans.preview(request).then((found) => setPreview({ of: key, plan: found }), setError);
  };
  const save = () => {
    setSaving(true);
    client.plans
      .create(request)
      .then(({ id }) => (location.hash = linkTo('plans', id)), setError)
      .finally(() => setSaving(false));
  };

  return (
    <div class="new-plan">
      <form onSubmit={show}>
        <h1>New plan</h1>
        <div class="pairs">
          <Field label="Container" {...bind('container')} placeholder="its name, or a CIDR" isRequired />
          <Field label="Name of the plan" {...bind('name')} placeholder="new-region" />
          <Field label="VRF" {...bind('vrf')} placeholder="default" />
        </div>
        <h2>Networks that you need</h2>
        {rows.map((row, index) => (
          <Requirement
            key={index}
            label={`Requirement ${index + 1}`}
            row={row}
            suggestedName={row.purpose ? names[index] : undefined}
            onChange={(next) => setRows(rows.with(index, next))}
            onRemove={() => setRows(rows.toSpliced(index, 1))}
          />
        ))}
        <button type="button" onClick={() => setRows([...rows, {}])}>
          Add a requirement
        </button>
        <h2>
          Repeat them in each of these <small>optional</small>
        </h2>
        <div class="pairs">
          {DIMENSIONS.map(([name, label, example]) => (
            <Field key={name} label={label} {...bind(name)} placeholder={example} />
          ))}
        </div>
        <Dropdown label="If not all fit, place" value={strategy} options={STRATEGIES} onChange={setStrategy} />
        <ErrorMessage error={error} />
        <p class="tools">
          <button type="submit" class={plan ? '' : 'primary'}>
            Preview
          </button>
          {plan && (
            <button type="button" class="primary" disabled={isSaving} onClick={save}>
              Save the plan
            </button>
          )}
        </p>
        <CurlCommand method="POST" path="/api/v1/plans" body={request} />
      </form>
      {plan ? (
        <PlanLayoutView plan={plan} />
      ) : (
        <p class="empty panel">
          The preview shows where each network goes. No network is added until you save the plan and apply it.
        </p>
      )}
    </div>
  );
}

interface RequirementProps {
  readonly label: string;
  readonly row: Texts;
  readonly suggestedName: string | undefined;
  readonly onChange: (row: Texts) => void;
  readonly onRemove: () => void;
}

function Requirement({ label, row, suggestedName, onChange, onRemove }: RequirementProps) {
  return (
    <div class="requirement" role="group" aria-label={label}>
      <Field
        label="Purpose"
        value={row.purpose ?? ''}
        onInput={(purpose) => onChange({ ...row, purpose })}
        placeholder="vms"
        isRequired
      />
      <Field
        label="Network name"
        value={row.name ?? ''}
        onInput={(name) => onChange({ ...row, name })}
        placeholder={suggestedName}
      />
      {NUMBERS.map(([name, title, example]) => (
        <label class="field" key={name}>
          <span>{title}</span>
          <input
            type="number"
            min={0}
            step="any"
            required={name === 'min_hosts'}
            placeholder={example}
            value={row[name] ?? ''}
            onInput={({ currentTarget }) => onChange({ ...row, [name]: currentTarget.value })}
          />
        </label>
      ))}
      <button type="button" aria-label="Remove" title="Remove" onClick={onRemove}>
        ×
      </button>
    </div>
  );
}
