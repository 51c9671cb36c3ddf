/** The SVG paths of the icons, on a 16 × 16 grid. */
const PATHS = {
  arrows: 'M2 5h11M10.5 2.5 13 5l-2.5 2.5M14 11H3M5.5 8.5 3 11l2.5 2.5',
  blocks: 'M2 2h12v12H2zM8 2v12M8 8h6M11 8v6',
  chart: 'M2 2v12h12M5.5 11V8M9 11V4M12.5 11V6.5',
  check: 'M2.5 2.5h11v11h-11zM5.5 8l2 2 3-4',
  clock: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 1.5',
  cloud: 'M4.5 13a3 3 0 0 1-.4-6 4 4 0 0 1 7.8 0 3 3 0 0 1-.4 6z',
  code: 'M5 4.5 1.5 8 5 11.5M11 4.5 14.5 8 11 11.5M9 3 7 13',
  list: 'M6 4h8M6 8h8M6 12h8M2 4h1M2 8h1M2 12h1',
  lock: 'M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2',
  menu: 'M2 4h12M2 8h12M2 12h12',
  screen: 'M2 3h12v8H2zM5.5 14h5M8 11v3',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5 14 14',
  server: 'M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75H5M4.5 11.25H5',
  tiles: 'M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z',
  tree: 'M6 2h4v3.5H6zM2 10.5h4V14H2zM10 10.5h4V14h-4zM8 5.5V8M4 10.5V8h8v2.5',
  upload: 'M8 10V2M5 5l3-3 3 3M2.5 10v3.5h11V10',
} as const;

export type IconName = keyof typeof PATHS;

/** A decorative icon, which is shown beside a text. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
