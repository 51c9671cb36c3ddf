// What "Allocate" would do.
import { ApiError, type BulkItem, type Client, type ImportRequest, type ImportResult } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { setAsideOf } from '../../base/set-aside.ts';
import { type Loaded, useLoaded } from '../live.ts';
import { ErrorMessage } from '../parts.tsx';
import { useSettled } from './dry-run.tsx';

/** For more VMs than this, the network's allocations are listed once instead of being looked up for each VM. */
const MAX_LOOKUPS = 20;

type Request = ImportRequest & { readonly allocations: BulkItem[] };

interface Preview extends Pick<ImportResult, 'refused'> {
  /** All of the form's rows. */
  readonly rows: readonly BulkItem[];
  /** The rows that the dry run has tried, to which `refused` refers. */
  readonly tried: readonly BulkItem[];
  /** How many rows have their allocation already. */
  readonly existing: number;
}

/**
 * Sends the dry run of an import, which not every role may make, when the user pauses typing. The result is empty while it is outdated.
 *
 * @param input the request as JSON, or an empty text for none
 */
export function usePreview(client: Client, input: string): Loaded<Preview> {
  const asked = useSettled(input, '');
  const load = async () =>
    asked === '' ? undefined : { asked, result: await previewOf(client, JSON.parse(asked) as Request) };
  const { value, error } = useLoaded(undefined, load, [client, asked]);
  if (error !== undefined) return asked === input ? { error } : {};
  return value?.asked === input ? { value: value.result } : {};
}

/** An import would change the VMs that "Allocate" leaves alone, or give them a further NIC, so it does not get their rows. */
async function previewOf(client: Client, request: Request): Promise<Preview> {
  const rows = request.allocations;
  const known = await vmsWithAddress(client, rows);
  const tried = rows.filter(({ vm_id }) => !known.has(vm_id));
  if (tried.length === 0) return { rows, tried, existing: rows.length, refused: [] };

  const { changed, unchanged, refused } = await client.import({ ...request, allocations: tried }, { dryRun: true });
  return { rows, tried, existing: rows.length - tried.length + changed + unchanged, refused };
}

/** Returns the VMs that have an address in the rows' network, unless the user asks for a certain address. */
async function vmsWithAddress(client: Client, rows: readonly BulkItem[]): Promise<Set<BulkItem['vm_id']>> {
  const ids = rows.flatMap(({ vm_id, ip }) => (vm_id && !ip ? vm_id : []));
  const network = rows[0]?.network ?? undefined;
  const filters = ids.length > MAX_LOOKUPS ? [{ network }] : ids.map((vm_id) => ({ network, vm_id }));

  const found = new Set<BulkItem['vm_id']>();
  for (const filter of filters) {
    for await (const { vm_id, floating } of client.allocations.list(filter)) {
      if (vm_id !== null && !floating) found.add(vm_id);
    }
  }
  return found;
}

/** Shows the result of the dry run, unless the form offers to record an address that is set aside. */
export function Outcome({ preview: { value, error } }: { readonly preview: Loaded<Preview> }) {
  if (error instanceof ApiError && error.code === 'forbidden') return null;
  if (error !== undefined) return <ErrorMessage error={error} />;
  if (!value || value.refused.some(setAsideOf)) return null;

  const { rows, tried, existing, refused } = value;
  if (refused.length > 0) {
    return (
      <ul class="problem">
        {refused.map((row) => (
          <li key={row.index}>
            {rows.length > 1 && `${tried[row.index]?.vm_id ?? ''}: `}
            {row.error}
          </li>
        ))}
      </ul>
    );
  }

  if (existing > 0 && rows[0]?.ip !== undefined) return <p class="problem">This address is already allocated.</p>;
  return (
    <p class="outcome" role="status">
      {plural(rows.length - existing, 'new address', 'new addresses')}
      {existing > 0 && `; ${plural(existing, 'VM has', 'VMs have')} one already`}
    </p>
  );
}
