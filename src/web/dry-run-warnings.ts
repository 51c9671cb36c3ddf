import { useState } from 'preact/hooks';
import { ApiError, type Client } from '../client/client.ts';
import { useStore } from './store.ts';

/** Sends a form's requests as dry runs through the given client, which collects their warnings. If it throws, nothing is changed. */
export type FormDryRun = (client: Client) => Promise<unknown>;

/**
 * Lets a form show the warnings of a change before it makes that change.
 *
 * @param input stands for everything that the user has entered; warnings are shown only until it changes
 * @returns the warnings to show, and a function that makes the dry run and tells whether the user has already seen its warnings
 */
export function useDryRunWarnings(dryRun: FormDryRun | undefined, input: string | undefined) {
  const store = useStore();
  const [last, setLast] = useState({ input, warnings: [] as readonly string[] });
  const shown = last.input === input ? last.warnings : [];

  const mayProceed = async () => {
    const found = new Set<string>();
    try {
      await dryRun?.(store.createClient((text) => found.add(text)));
    } catch (error) {
      // During an upgrade, the request may reach a node of an earlier release, which lacks some dry runs.
      if (!(error instanceof ApiError && error.details.field === 'dry_run')) throw error;
    }

    // The texts are not compared, because they may name an address or an ID that each dry run chooses anew.
    if (found.size <= shown.length) return true;
    setLast({ input, warnings: [...found] });
    return false;
  };

  return [shown, mayProceed] as const;
}
