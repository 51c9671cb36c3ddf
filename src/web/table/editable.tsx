import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ErrorMessage } from '../parts.tsx';

interface EditableProps {
  /** A description of the value, such as `MAC of 10.1.0.7`. */
  readonly name: string;
  readonly value: string;
  /** Saves the value. If it throws, the error is shown and the field stays open. */
  readonly save: (value: string) => Promise<unknown>;
  /** Shown instead of the value, for example as a link. The button that edits the value then follows it. */
  readonly children?: ComponentChildren;
}

/** The text of a cell, which a click turns into a field. Enter saves it, and Escape leaves it as it was. */
export function Editable({ name, value, save, children }: EditableProps) {
  const [draft, setDraft] = useState<string>();
  const [error, setError] = useState<unknown>();
  const control = useRef<HTMLInputElement & HTMLButtonElement>(null);
  const hasFocus = useRef(false);
  const isOpen = draft !== undefined;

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

  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (draft.trim() === value) show(undefined);
    else save(draft.trim()).then(() => show(undefined, document.activeElement === control.current), setError);
  };
  return (
    <form class="editing" onSubmit={submit}>
      <input
        type="text"
        ref={control}
        aria-label={`New ${name}`}
        autocomplete="off"
        spellcheck={false}
        value={draft}
        onInput={({ currentTarget }) => setDraft(currentTarget.value)}
        onKeyDown={({ key }) => key === 'Escape' && show(undefined)}
        // Removing the field also fires a blur event, which has no related target and is ignored.
        onBlur={({ relatedTarget }) => relatedTarget !== null && draft === value && show(undefined, false)}
      />
      <small>Enter saves, Esc cancels</small>
      <ErrorMessage error={error} />
    </form>
  );
}
