// What a change is about, on one line.

/** Without the addresses that are in the resource, and with the network last: the rest is what a narrow terminal should show. */
export function newIn(
  { network, ...details }: Readonly<Record<string, unknown>>,
  resource: string,
): Record<string, unknown> {
  const entries = Object.entries(details).filter(([, value]) => typeof value !== 'string' || !resource.includes(value));
  return { ...Object.fromEntries(entries), network };
}

/** `name=value`, without what is not set. */
export function summaryOf(details: Readonly<Record<string, unknown>>): string {
  return Object.entries(details)
    .filter(
      ([, value]) =>
        value !== undefined && value !== null && value !== '' && !(Array.isArray(value) && value.length === 0),
    )
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ');
}
