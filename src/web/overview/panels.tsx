import type { ComponentChildren } from 'preact';

interface PanelProps {
  readonly title: string;
  readonly note?: ComponentChildren;
  readonly look?: string;
  readonly children: ComponentChildren;
}

/** A framed part of a page, with a heading. */
export function Panel({ title, note, look = '', children }: PanelProps) {
  return (
    <section class={`panel ${look}`}>
      <h2>
        {title} {note !== undefined && <small>{note}</small>}
      </h2>
      {children}
    </section>
  );
}
