import { useEffect, useRef, useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { ErrorMessage } from '../parts.tsx';
import { type PaletteEntry, findEntries, historyOf, matching } from './entries.ts';

/** How long the user must pause typing before a search is sent, in milliseconds. */
const PAUSE_MS = 120;
/** The minimum length of a search text. The service does not search for a single character. */
const SHORTEST = 2;

interface PaletteProps {
  readonly client: Client;
  /** Pages and actions, which are found without the service. */
  readonly commands: readonly PaletteEntry[];
  readonly onClose: () => void;
}

interface Found {
  readonly text: string;
  readonly entries: readonly PaletteEntry[];
}

/** The command palette, which finds networks, allocations, VMs, pages, and actions from the keyboard. */
export function Palette({ client, commands, onClose }: PaletteProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState('');
  // The results of the previous text stay in view until the next ones arrive.
  const [found, setFound] = useState<Found>({ text: '', entries: [] });
  const [isEntered, setEntered] = useState(false);
  const [error, setError] = useState<unknown>();
  const [chosen, setChosen] = useState(0);
  const wanted = text.trim();

  useEffect(() => dialog.current?.showModal(), []);
  useEffect(() => {
    setError(undefined);
    if (wanted.length < SHORTEST) {
      setFound({ text: wanted, entries: [] });
      return undefined;
    }

    let isCurrent = true;
    const timer = setTimeout(() => {
      findEntries(client, wanted).then(
        (entries) => isCurrent && setFound({ text: wanted, entries }),
        (problem: unknown) => isCurrent && setError(problem),
      );
    }, PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [client, wanted]);

  const instant = [...historyOf(wanted), ...matching(commands, wanted)];
  const entries = [...instant, ...found.entries];
  const isSearching = found.text !== wanted;
  const open = (entry: PaletteEntry | undefined) => {
    if (!entry) return;
    onClose();
    location.hash = entry.href;
  };
  const move = (event: KeyboardEvent) => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step === 0 || entries.length === 0) return;
    event.preventDefault();
    const next = (chosen + step + entries.length) % entries.length;
    setChosen(next);
    document.getElementById(`entry-${next}`)?.scrollIntoView({ block: 'nearest' });
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (isSearching && chosen >= instant.length) setEntered(true);
    else open(entries[chosen]);
  };
  const change = (typed: string) => {
    setText(typed);
    setChosen(0);
    setEntered(false);
  };

  // Enter was pressed before the results of the text had arrived.
  useEffect(() => {
    if (isEntered && !isSearching) open(found.entries[0]);
  }, [isEntered, isSearching]);

  return (
    <dialog
      ref={dialog}
      class="palette"
      aria-label="Go to"
      onClose={onClose}
      onClick={({ target }) => target === dialog.current && onClose()}
    >
      <form onSubmit={submit}>
        <input
          type="text"
          role="combobox"
          aria-label="Search networks, addresses, VMs, pages, and actions"
          aria-expanded="true"
          aria-controls="entries"
          aria-activedescendant={entries.length > 0 ? `entry-${chosen}` : undefined}
          placeholder="An address, VM, network, page, or action"
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => change(currentTarget.value)}
          onKeyDown={move}
        />
        <ErrorMessage error={error} />
        <ul id="entries" role="listbox" aria-label="Results">
          {entries.map((entry, index) => (
            <li
              key={`${entry.kind} ${entry.href} ${entry.title}`}
              id={`entry-${index}`}
              role="option"
              aria-selected={index === chosen}
              onMouseMove={() => setChosen(index)}
              onClick={() => open(entry)}
            >
              <span class="text">{entry.title}</span>
              <small class="text">{entry.note}</small>
              <small class="kind">{entry.kind}</small>
            </li>
          ))}
        </ul>
        {entries.length === 0 && error === undefined && (
          <p class="empty">{isSearching ? 'Searching …' : 'Nothing matches.'}</p>
        )}
        <footer class="hint">
          <span>
            <kbd>↑</kbd> <kbd>↓</kbd> choose
          </span>
          <span>
            <kbd>Enter</kbd> open
          </span>
          <span>
            <kbd>Esc</kbd> close
          </span>
        </footer>
      </form>
    </dialog>
  );
}
