import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { roundPercent } from '../api/wording/percent.ts';
import { ApiError, type NetworkStats } from '../client/client.ts';
import { Unreachable } from '../client/errors.ts';
import { inflect } from '../base/plural.ts';
import { amount, isPlenty } from './amount.ts';
import { copyText } from './clipboard.ts';
import { type CurlCall, useCurl } from './curl.ts';
import { timeFormat } from './dates.ts';
import { type FormDryRun, useDryRunWarnings } from './dry-run-warnings.tsx';
import { useStore } from './store.ts';
import { errorTextOf, unnamedNetworksIn } from './error-words.ts';
import { useNetworkTitles } from './networks/names.tsx';
import { describeHuge } from '../api/wording/room.ts';

export { amount, isPlenty };

const DAY_AND_TIME = { weekday: 'short', day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' } as const;
const ofToday = timeFormat({ hour: '2-digit', minute: '2-digit', second: '2-digit' });
const ofThisYear = timeFormat(DAY_AND_TIME);
const ofAnotherYear = timeFormat({ ...DAY_AND_TIME, year: 'numeric' });

/** Shows an error's message, and its request ID if it came from the API. */
export function ErrorMessage({ error }: { readonly error: unknown }) {
  const titleOf = useNetworkTitles(unnamedNetworksIn(error));
  if (error === undefined) return null;
  return (
    <p class={error instanceof Unreachable ? 'problem outage' : 'problem'} role="alert">
      {errorTextOf(error, titleOf)}
      {error instanceof ApiError && error.requestId !== '' && <small>request {error.requestId}</small>}
    </p>
  );
}

/** Shows an API call as a curl command that the user can copy. A page or a dialog has at most one. */
export function CurlCommand(call: CurlCall) {
  const curlOf = useCurl();
  return <CommandLine text={curlOf(call)} />;
}

/** Shows any shell command in a collapsed section, with a button that copies it. */
export function CommandLine({ text }: { readonly text: string }) {
  return (
    <details class="command">
      <summary>As a command</summary>
      <CommandText text={text} />
      <CopyButton text={text} />
    </details>
  );
}

/** A command whose lines never break at the hyphens of an option. */
export function CommandText({ text, look = '' }: { readonly text: string; readonly look?: string }) {
  const parts = text.split(/(?<= )(--?[a-z][a-z-]{0,24})/i);
  return (
    <code class={look}>
      {parts.map((part, index) => (index % 2 === 0 ? part : <span class="option">{part}</span>))}
    </code>
  );
}

/** A button that copies a text, and then shows whether that succeeded. */
export function CopyButton({ text, title = 'Copy' }: { readonly text: string; readonly title?: string }) {
  const [result, setResult] = useState<{ readonly text: string; readonly title: string }>();
  const copy = () =>
    copyText(text).then(
      () => setResult({ text, title: 'Copied' }),
      () => setResult({ text, title: 'Could not copy' }),
    );
  return (
    <button type="button" aria-live="polite" onClick={() => void copy()} onBlur={() => setResult(undefined)}>
      {result?.text === text ? result.title : title}
    </button>
  );
}

/**
 * Shows a time in the user's time zone, with the exact time in the tooltip.
 *
 * @param props.hasDay whether to include the date even if it is today, as for the start or end of a period
 */
export function LocalTime({ at, hasDay = false }: { readonly at: string; readonly hasDay?: boolean }) {
  const date = new Date(at);
  const now = new Date();
  const isToday = date.toDateString() === now.toDateString();
  const withDay = date.getFullYear() === now.getFullYear() ? ofThisYear : ofAnotherYear;
  return (
    <time dateTime={at} title={at}>
      {isToday && !hasDay ? ofToday(date) : withDay(date)}
    </time>
  );
}

/** Labels or tags as `team=web, tier=1`. */
export function formatLabels(labels: Readonly<Record<string, string>> = {}): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');
}

/** Like `plural`, but formats the count with {@link amount}: `1 network`, `1,200 networks`. */
export function counted(count: number, one: string, many?: string): string {
  return `${amount(count)} ${inflect(count, one, many)}`;
}

/** Formats a percentage. It is rounded to 0 % or 100 % only if it is exactly that. */
export function percent(value: number): string {
  return `${roundPercent(value)} %`;
}

/** Formats a number of free addresses, or the room. @param allocated the allocated addresses of the same network */
export function addressAmount(count: number | string, allocated: number | string): string {
  return isPlenty(count) ? describeHuge(count, allocated) : amount(count);
}

/** Whether a network is so large and so empty that a percentage tells the user nothing. */
export function hasPlenty({
  available_ips,
  full_percent = 0,
}: Pick<NetworkStats, 'available_ips' | 'full_percent'>): boolean {
  return isPlenty(available_ips) && full_percent < 0.1;
}

/** How full a network is: a percentage, or the number in use if it has plenty of room. */
export function fullness(stats: NetworkStats): string {
  return hasPlenty(stats) ? `${amount(stats.allocated_ips)} used` : percent(stats.full_percent ?? 0);
}

/** Returns a network's addresses by state: the CSS class, the count, and the states that it stands for. The counts add up to the total. */
export function addressStatesOf(stats: NetworkStats) {
  return [
    ['used', stats.allocated_ips, 'allocated'],
    ['cooling', stats.cooling_ips, 'cooling'],
    ['reserved', stats.reserved_ips, 'reserved', 'excluded'],
    ['free', stats.available_ips, 'free'],
  ] as const;
}

/** Formats the count of one of {@link addressStatesOf}. */
export function stateAmount(stats: NetworkStats, name: string, count: number | string): string {
  return name === 'free' ? addressAmount(count, stats.allocated_ips) : amount(count);
}

/** How the addresses of a network are used. The withheld addresses are drawn at the start of the free ones. */
export function UseBar({ stats }: { readonly stats: NetworkStats }) {
  const total = Number(stats.total_ips);
  const parts = addressStatesOf(stats);
  const label = parts
    .filter(([, value]) => Number(value) > 0)
    .map(([name, value]) => `${stateAmount(stats, name, value)} ${name}`)
    .join(', ');
  const drawn = [...parts.slice(0, -1), ['withheld', stats.withheld_ips ?? 0] as const];

  return (
    <span class="bar" role="img" aria-label={label} title={label}>
      {drawn.map(([name, value]) => (
        <span class={name} style={{ width: `${(Number(value) / total) * 100}%` }} />
      ))}
    </span>
  );
}

/** A dialog's `onSubmit` returns this to keep the dialog open, for example for a further step. */
export const STAY_OPEN = Symbol('stay open');

/**
 * A modal dialog with a form.
 *
 * @param onSubmit if it throws, the error is shown; otherwise the dialog closes, unless the result is {@link STAY_OPEN}
 */
export function Dialog(props: {
  readonly title: string;
  readonly action: string;
  readonly isDangerous?: boolean;
  /** If false, the submit button is disabled. */
  readonly isReady?: boolean;
  /** If false, the dialog has no button "Cancel", and Escape does not close it. */
  readonly canCancel?: boolean;
  /** If set, errors and warnings are shown only until this text changes. A form with fields and a `dryRun` needs it. */
  readonly input?: string;
  /**
   * Runs before `onSubmit`. If the service warns, the dialog shows that instead, and waits for a second press. It is skipped when the user
   * repeats a change whose response was lost, because it would take that change for somebody else's.
   */
  readonly dryRun?: FormDryRun | undefined;
  /** Stays in view above the buttons, however long the form is. */
  readonly note?: ComponentChildren;
  readonly onClose: () => void;
  readonly onSubmit: () => Promise<unknown>;
  readonly children: ComponentChildren;
}) {
  const { title, action, isDangerous = false, isReady = true, canCancel = true, onClose, onSubmit, children } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const [error, setError] = useState<unknown>();
  const [isBusy, setBusy] = useState(false);
  const [warnings, mayProceed] = useDryRunWarnings(props.dryRun, props.input);
  const { unanswered } = useStore();
  const [lost, setLost] = useState<{ readonly input: string | undefined }>();
  const isRepeated = lost !== undefined && lost.input === props.input;

  useEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    dialog.current?.querySelector<HTMLElement>(':is(input, textarea):invalid')?.focus(); // the first field that needs input

    // The browser returns the focus only if it closes the dialog itself, but a button removes the dialog from the page.
    return () => queueMicrotask(() => document.activeElement === document.body && (opener as HTMLElement).focus());
  }, []);
  useEffect(() => setError(undefined), [props.input]);
  useEffect(() => () => unanswered.forget(), []);

  const refuse = (problem: unknown) => {
    setError(problem);
    if (dialog.current && problem instanceof ApiError) focusField(dialog.current, problem.details.field);
  };
  const send = () =>
    onSubmit().catch((problem: unknown) => {
      if (mayHaveSucceeded(problem)) setLost({ input: props.input });
      throw problem;
    });
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (isBusy) return;

    setBusy(true);
    (isRepeated ? Promise.resolve(true) : mayProceed())
      // The user may have closed the dialog during the dry run.
      .then((isConfirmed) => (isConfirmed && dialog.current ? send() : STAY_OPEN))
      .then((result) => (result === STAY_OPEN ? setError(undefined) : onClose()), refuse)
      .finally(() => setBusy(false));
  };

  return (
    // A page cannot prevent a second Escape from closing a dialog, so one that must stay is opened again.
    <dialog ref={dialog} onClose={canCancel ? onClose : () => dialog.current?.showModal()} aria-label={title}>
      <form onSubmit={submit} onInvalidCapture={({ currentTarget, target }) => unfold(currentTarget, target as Node)}>
        <h2>{title}</h2>
        {children}
        <footer>
          {props.note}
          {warnings}
          <ErrorMessage error={error} />
          {isRepeated && error !== undefined && (
            <p class="hint">
              {mayHaveSucceeded(error)
                ? `The change may have been made. Press ${action} again to be sure: it is made only once.`
                : 'Your earlier attempt may have made the change already. Close this dialog, and check.'}
            </p>
          )}
          {canCancel && (
            <button type="button" onClick={onClose}>
              Cancel
            </button>
          )}
          <button
            type="submit"
            class={isDangerous ? 'danger' : 'primary'}
            disabled={!isReady}
            // Unlike `disabled`, this keeps the focus on the button, in case the request fails.
            aria-disabled={isBusy}
            // A double click must not confirm a warning that its first click has caused.
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {warnings ? `${action} anyway` : action}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

export function mayHaveSucceeded(error: unknown): boolean {
  return error instanceof Unreachable || (error instanceof ApiError && error.code === 'store_unavailable');
}

/** Unfolds and focuses the field that an error names, such as `mtu` or `routes[0].via`. */
function focusField(form: HTMLElement, name: unknown): void {
  if (typeof name !== 'string') return;
  const named = (text: string) => form.querySelector<HTMLElement>(`[name="${CSS.escape(text)}"]`);
  const field = named(name) ?? named(name.replace(/[.[].*/, ''));
  unfold(form, field);
  field?.focus();
}

/** Opens the sections of a form around a field, which cannot get the focus while it is hidden. */
function unfold(form: HTMLElement, field: Node | null): void {
  for (const section of form.querySelectorAll('details')) if (section.contains(field)) section.open = true;
}

/** A labelled checkbox. */
export function Check(props: {
  readonly name?: string;
  readonly label: string;
  /** A line of help below the label. */
  readonly hint?: string | undefined;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}) {
  const { name, label, hint, isChecked, onChange } = props;
  return (
    <label class="check explained">
      <input
        type="checkbox"
        name={name}
        checked={isChecked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      <span>
        {label} {hint !== undefined && <small>{hint}</small>}
      </span>
    </label>
  );
}

/** A labelled text field. */
export function Field(props: {
  /** The field's name in the API, which is used to focus the field when an error names it. */
  readonly name?: string;
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly placeholder?: string | undefined;
  /** A line of help below the field. */
  readonly hint?: string | undefined;
  /** Why the value is invalid. It is shown in place of the hint, and the form cannot be submitted. */
  readonly problem?: string | undefined;
  readonly isRequired?: boolean;
  readonly isSecret?: boolean;
  readonly isMultiline?: boolean;
  readonly isReadOnly?: boolean;
  readonly suggestions?: readonly (readonly [value: string, note: string])[];
}) {
  const { name, label, value, onInput, placeholder, hint, problem, isRequired = false, isSecret = false } = props;
  const list = useId();
  const shared = {
    ref: (input: HTMLInputElement | HTMLTextAreaElement | null) => input?.setCustomValidity(problem ?? ''),
    name,
    value,
    placeholder,
    required: isRequired,
    readOnly: props.isReadOnly,
    autocomplete: 'off',
    spellcheck: false,
    onInput: ({ currentTarget }: { readonly currentTarget: { readonly value: string } }) =>
      onInput(currentTarget.value),
  };

  return (
    <label class="field">
      <span>{label}</span>
      {props.isMultiline ? (
        <textarea rows={2} {...shared} />
      ) : isSecret ? (
        <input type="password" {...shared} />
      ) : props.suggestions ? (
        <input type="text" list={list} {...shared} />
      ) : (
        <input type="text" {...shared} />
      )}
      {props.suggestions && (
        <datalist id={list}>
          {props.suggestions.map(([text, note]) => (
            <option key={text} value={text} label={note} />
          ))}
        </datalist>
      )}
      {(problem ?? hint) !== undefined && <small class={problem ? 'refused' : 'text'}>{problem ?? hint}</small>}
    </label>
  );
}

/** A placeholder for data that is still loading, or the error if loading has failed. */
export function Pending({ error }: { readonly error: unknown }) {
  return error === undefined ? (
    <p class="empty pending" role="status">
      Loading …
    </p>
  ) : (
    <ErrorMessage error={error} />
  );
}

/**
 * A labelled drop-down list.
 *
 * @param props.options the title of each option, keyed by its value
 */
export function Dropdown<Value extends string>(props: {
  readonly name?: string;
  readonly label: string;
  readonly value: Value;
  readonly options: Readonly<Record<Value, string>>;
  readonly onChange: (value: Value) => void;
  readonly isRequired?: boolean;
}) {
  const { name, label, value, options, onChange } = props;
  return (
    <label class="field">
      <span>{label}</span>
      <select
        name={name}
        required={props.isRequired}
        value={value}
        onChange={({ currentTarget }) => onChange(currentTarget.value as Value)}
      >
        {Object.entries<string>(options).map(([option, title]) => (
          <option value={option}>{title}</option>
        ))}
      </select>
    </label>
  );
}
