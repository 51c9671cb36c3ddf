import type { Client } from '../../client/client.ts';

/** The largest page of the API. */
const PAGE = 10_000;

/** The ids of all networks that pass some filters, for lists whose rows do not have the metadata of their network. */
export async function idsMatching(
  client: Client,
  filters: Readonly<Record<string, string | undefined>>,
): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  let cursor: string | undefined;
  do {
    const { rows, next } = await client.networks.page({ ...filters, cursor, limit: PAGE });
    for (const { id } of rows) ids.add(id);
    cursor = next;
  } while (cursor !== undefined);
  return ids;
}
