/** An entry of a menu. `false` and `undefined` stand for an action that is not offered. */
export type MenuAction = readonly [title: string, run: () => unknown, look?: 'danger' | undefined] | false | undefined;

type Details = { readonly currentTarget: HTMLDetailsElement };

/** A menu of rare actions, with the destructive ones last. Without any action, it renders nothing. */
export function Menu({
  title = 'More',
  actions,
}: {
  readonly title?: string;
  readonly actions: readonly MenuAction[];
}) {
  const offered = actions
    .filter((action) => action !== false && action !== undefined)
    .sort((a, b) => Number(a[2] === 'danger') - Number(b[2] === 'danger'));
  if (offered.length === 0) return null;
  return (
    <details
      class="menu"
      onKeyDown={navigate}
      onClick={(event) => event.target instanceof HTMLButtonElement && close(event)}
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (!currentTarget.contains(relatedTarget as Node | null)) currentTarget.open = false;
      }}
    >
      <summary class="button">{title}</summary>
      {/* Safari does not focus a clicked button, so the menu would close before the click. */}
      <div onMouseDown={(event) => event.preventDefault()}>
        {offered.map(([name, run, look]) => (
          <button type="button" key={name} class={look} onClick={run}>
            {name}
          </button>
        ))}
      </div>
    </details>
  );
}

function navigate(event: KeyboardEvent & Details): void {
  closeOnEscape(event);
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  event.currentTarget.open = true;
  const stops = [...event.currentTarget.querySelectorAll<HTMLElement>('summary, button')];
  stops.at((stops.indexOf(event.target as HTMLElement) + step) % stops.length)?.focus();
}

export function closeOnEscape(event: KeyboardEvent & Details): void {
  if (event.key === 'Escape') close(event);
}

function close({ currentTarget }: Details): void {
  currentTarget.querySelector('summary')?.focus(); // the element that has the focus is about to be hidden
  currentTarget.open = false;
}
