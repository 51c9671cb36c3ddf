import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Client } from '../client/client.ts';
import { useStore } from './store.ts';

/** Sends a form's requests as dry runs through the given client, which collects their warnings. If it throws, nothing is changed. */
export type FormDryRun = (client: Client) => Promise<unknown>;

/**
 * Lets a form show the warnings of a change before it makes that change.
 *
 * @param input stands for everything that the user has entered; warnings are shown only until it changes
 * @returns the warnings to render, if there are any, and a function that makes the dry run and tells whether the change may follow
 */
export function useDryRunWarnings(dryRun: FormDryRun | undefined, input: string | undefined) {
  const store = useStore();
  const [last, setLast] = useState({ input, warnings: [] as readonly string[] });
  const shown = last.input === input ? last.warnings : [];
  const currentInput = useRef(input);
  currentInput.current = input;

  // New warnings take the focus, so that a repeated Enter cannot confirm them unread.
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => list.current?.focus(), [last]);

  useLayoutEffect(() => {
    if (shown.length === 0) return undefined;
    store.confirmed.add(shown);
    return () => store.confirmed.delete(shown);
  }, [last, input]);

  const mayProceed = async () => {
    const found = new Set<string>();
    await dryRun?.(store.createClient((text) => found.add(text)));

    // If the user has corrected a field meanwhile, the old value must not be saved.
    if (currentInput.current !== input) return false;

    // The texts are not compared, because they may name an address or an ID that each dry run chooses anew.
    if (found.size <= shown.length) return true;
    setLast({ input, warnings: [...found] });
    return false;
  };

  const warnings = shown.length > 0 && (
    <div class="warnings" role="alert" tabIndex={0} ref={list}>
      {shown.map((text) => (
        <p key={text} class="caution">
          {text}
        </p>
      ))}
    </div>
  );
  return [warnings, mayProceed] as const;
}
