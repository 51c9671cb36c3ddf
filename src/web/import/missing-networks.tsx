import { useState } from 'preact/hooks';
import type { FileRows } from '../../importer/rows/file-rows.ts';
import { describeMissing } from '../../importer/checks/missing-networks.ts';
import { Field } from '../parts.tsx';

interface MissingNetworksProps {
  readonly rows: FileRows | undefined;
  readonly chosen: readonly string[];
  readonly onChange: (networks: readonly string[]) => void;
}

/** Offers to add the networks that the addresses of a file need, and lets the user correct them. */
export function MissingNetworks({ rows, chosen, onChange }: MissingNetworksProps) {
  const [text, setText] = useState(chosen.length > 0 ? chosen.join(', ') : undefined);
  const enter = (next: string) => {
    setText(next);
    onChange(next.match(/[^\s,]+/g) ?? []);
  };
  const missing = rows && describeMissing(rows);
  const suggested = rows?.suggestedNetworks ?? [];
  return (
    <>
      {missing !== undefined && (
        <p class="tools">
          <span>{missing}.</span>
          <button type="button" onClick={() => enter([...new Set([...chosen, ...suggested])].join(', '))}>
            Add {suggested.length === 1 ? suggested[0] : `${suggested.length} networks`}
          </button>
        </p>
      )}
      {text !== undefined && <Field label="Networks to add" value={text} onInput={enter} />}
    </>
  );
}
