// Formats the details of an event or an audit entry on one line.

/**
 * Drops the details that `resource` already shows, and moves the network to the end, so that a narrow terminal shows the new information
 * first.
 */
export function newIn(
  { network, ...details }: Readonly<Record<string, unknown>>,
  resource: string,
): Record<string, unknown> {
  const entries = Object.entries(details).filter(([, value]) => typeof value !== 'string' || !resource.includes(value));
  return { ...Object.fromEntries(entries), network };
}

/** Formats details as `name=value` pairs, and leaves out empty values. */
export function formatDetails(details: Readonly<Record<string, unknown>>): string {
  return Object.entries(details)
    .filter(
      ([, value]) =>
        value !== undefined && value !== null && value !== '' && !(Array.isArray(value) && value.length === 0),
    )
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ');
}
