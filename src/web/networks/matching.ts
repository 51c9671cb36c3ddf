import type { Client, ListedNetwork } from '../../client/client.ts';

/** The maximum page size of the API. */
const PAGE = 10_000;

type Filters = Readonly<Record<string, string | undefined>>;

/** Yields all networks that match the filters. With these, a table can filter rows that lack their network's metadata. */
export async function* networksMatching(client: Client, filters: Filters): AsyncGenerator<ListedNetwork> {
  let cursor: string | undefined;
  do {
    const { rows, next } = await client.networks.page({ ...filters, cursor, limit: PAGE });
    yield* rows;
    cursor = next;
  } while (cursor !== undefined);
}

/** The ids of {@link networksMatching}. */
export async function idsMatching(client: Client, filters: Filters): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  for await (const { id } of networksMatching(client, filters)) ids.add(id);
  return ids;
}
