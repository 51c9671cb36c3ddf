import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { useDryRunWarnings } from '../dry-run-warnings.tsx';
import { ErrorMessage } from '../parts.tsx';

interface EditableProps {
  /** A description of the value, such as `MAC of 10.1.0.7`. */
  readonly name: string;
  readonly value: string;
  /** Saves the value. If it throws, the error is shown and the field stays open. */
  readonly save: (value: string) => Promise<unknown>;
  /** Runs before `save`. If the service warns, the cell shows that instead, and waits for a confirmation. */
  readonly dryRun: (client: Client, value: string) => Promise<unknown>;
  /** Shown instead of the value, for example as a link. The button that edits the value then follows it. */
  readonly children?: ComponentChildren;
}

/** The text of a cell, which a click turns into a field. Enter saves it, and Escape leaves it as it was. */
export function Editable({ name, value, save, dryRun, children }: EditableProps) {
  const [draft, setDraft] = useState<string>();
  const [error, setError] = useState<unknown>();
  const control = useRef<HTMLInputElement & HTMLButtonElement>(null);
  const hasFocus = useRef(false);
  const isOpen = draft !== undefined;
  const text = draft?.trim();
  const [warnings, mayProceed] = useDryRunWarnings((client) => dryRun(client, text ?? ''), text);

  useLayoutEffect(() => {
    if (!hasFocus.current) return;
    control.current?.focus();
    if (isOpen) control.current?.select();
  }, [isOpen]);
  const show = (next: string | undefined, keepsFocus = true) => {
    hasFocus.current = keepsFocus;
    setError(undefined);
    setDraft(next);
  };

  if (!isOpen) {
    return (
      <>
        {children}
        <button
          type="button"
          class={children === undefined ? 'editable' : 'editable beside'}
          ref={control}
          title="Click to edit"
          onClick={() => show(value)}
        >
          <span class="hidden">Edit the {name}: </span>
          <span class={children === undefined ? '' : 'hidden'}>{value}</span>
        </button>
      </>
    );
  }

  const commit = async () => {
    setError(undefined);
    if (!(await mayProceed())) return;
    await save(draft.trim());
    show(undefined, control.current?.form?.contains(document.activeElement));
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (text === value) show(undefined);
    else commit().catch(setError);
  };
  return (
    <form class="editing" onSubmit={submit} onKeyDown={({ key }) => key === 'Escape' && show(undefined)}>
      <input
        type="text"
        ref={control}
        aria-label={`New ${name}`}
        autocomplete="off"
        spellcheck={false}
        value={draft}
        onInput={({ currentTarget }) => setDraft(currentTarget.value)}
        // Removing the field also fires a blur event, which has no related target and is ignored.
        onBlur={({ relatedTarget }) => relatedTarget !== null && draft === value && show(undefined, false)}
      />
      <small>Enter saves, Esc cancels</small>
      {warnings}
      {warnings && <button type="submit">Save anyway</button>}
      <ErrorMessage error={error} />
    </form>
  );
}
