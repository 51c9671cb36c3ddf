import { PoolError } from '../../base/errors.ts';
import type { OperationId } from '../endpoints.ts';

// Some fields decide which addresses a clean-up releases. If such a field arrives under another name, or in the URL, ignoring it would
// release the addresses of running VMs, or never release anything. So the clean-up refuses it, although it is a lenient call.

const CLEAN_UP = 'POST /api/v1/reconcile' satisfies OperationId;

/** For the path of each field, the names that stand for it, in lower case and without separators. */
const SPELLINGS: Readonly<Record<string, RegExp>> = {
  'scope.vm_id_prefix': /^(?:vms?)?(?:id|name)?prefix$/,
  'scope.tag': /^(?:vm)?tags?$/,
  host: /^(?:(?:if|only)?(?:hosts?|hostid)|(?:node|hypervisor|hv)s?(?:id|name)?|server|machine)$/,
  network: /^(?:net|network|subnet)(?:id|name)?$/,
  complete: /^(?:is|list)?compl?ete?(?:d|list)?$/,
  grace_seconds: /^grace(?:period|time)?(?:s|secs?|seconds?|ms|mins?|minutes|hours)?$/,
  dry_run: /^(?:apply|commit|execute)$/,
};

/** The fields whose name alone does not tell what to write. */
const EXAMPLES: Readonly<Record<string, string>> = {
  'scope.vm_id_prefix': '"scope":{"vm_id_prefix":"PREFIX"}',
  'scope.tag': '"scope":{"tag":"TAG"}',
  dry_run: '"dry_run":false',
};

/** Longer names are not compared. */
const MAX_NAME_LENGTH = 40;
/** Values that ask for nothing. */
const UNSET: readonly unknown[] = [null, false, 'false'];

interface UnknownName {
  readonly name: string;
  /** Such as `scope.node`; the default is the name. */
  readonly path?: string;
  readonly value: unknown;
}

/** Whether ignoring this value of a known field would change what the call releases. */
export function decidesRelease(id: string, path: string, value: unknown): boolean {
  return id === CLEAN_UP && Object.hasOwn(SPELLINGS, path) && !UNSET.includes(value);
}

/**
 * Refuses an unknown name that stands for a field that decides what the call releases, unless the body also has that field.
 *
 * @param body is omitted for a name in the URL
 * @throws PoolError `invalid_request`
 */
export function refuseMisnamed(id: string, { name, path = name, value }: UnknownName, body?: unknown): void {
  if (id !== CLEAN_UP || name.length > MAX_NAME_LENGTH || UNSET.includes(value)) return;
  const plain = name.toLowerCase().replaceAll(/[-_.]/g, '');
  const [suggestion] = Object.entries(SPELLINGS).find(([, names]) => names.test(plain)) ?? [];
  if (suggestion === undefined || valueAt(body, suggestion) !== undefined) return;
  const remedy = `write ${EXAMPLES[suggestion] ?? suggestion} in the body`;
  const problem = body === undefined ? 'is not read in the URL' : 'is unknown';
  throw new PoolError('invalid_request', `${path} ${problem}, so nothing was released: ${remedy}`, {
    field: path,
    suggestion,
  });
}

function valueAt(fields: unknown, path: string): unknown {
  return path.split('.').reduce((value, name) => Reflect.get(Object(value) as object, name) as unknown, fields);
}
