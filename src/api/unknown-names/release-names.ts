import { PoolError } from '../../base/errors.ts';
import { DEFAULT_GRACE_SECONDS } from '../values/limits.ts';
import type { OperationId } from '../endpoints.ts';

// Some fields limit which addresses a clean-up releases. If such a field arrives under another name, or in the URL, ignoring it could
// release the addresses of running VMs. So the clean-up refuses it, although it is a lenient call. A field whose loss releases no more than
// the caller meant, such as `commit`, is ignored like any other.

const CLEAN_UP = 'POST /api/v1/reconcile' satisfies OperationId;

/** For the path of each field, the names that stand for it, in lower case and without separators. */
const SPELLINGS: Readonly<Record<string, RegExp>> = {
  'scope.vm_id_prefix': /^(?:vms?)?(?:id|name)?prefix$/,
  'scope.tag': /^(?:vm)?tags?$/,
  host: /^(?:(?:if|only)?(?:hosts?|hostid)|(?:node|hypervisor|hv)s?(?:id|name)?|server|machine)$/,
  network: /^(?:net|network|subnet)(?:id|name)?$/,
  // A complete list skips the VMs that other programs release.
  complete: /^(?:is|list)?compl?ete?(?:list)?$/,
  spare_most: /^spares?most$/,
  grace_seconds: /^grace(?:period|time)?(?:s|secs?|seconds?|ms|mins?|minutes|hours)?$/,
};

/** The fields whose name alone does not tell what to write. */
const EXAMPLES: Readonly<Record<string, string>> = {
  'scope.vm_id_prefix': '"scope":{"vm_id_prefix":"PREFIX"}',
  'scope.tag': '"scope":{"tag":"TAG"}',
};

/** Longer names are not compared. */
const MAX_NAME_LENGTH = 40;
/** Values that ask for nothing. */
const UNSET: readonly unknown[] = [null, false, 'false'];
const YES: readonly unknown[] = [true, 1, 'true', 'yes', 'y', 'on', '1'];
const SECONDS_BY_SUFFIX: Readonly<Record<string, number>> = { ms: 0.001, min: 60, mins: 60, minutes: 60, hours: 3600 };

interface UnknownName {
  readonly name: string;
  /** Such as `scope.node`; the default is the name. */
  readonly path?: string;
  readonly value: unknown;
}

/** Whether ignoring this value of a known field could release more than the caller meant. */
export function decidesRelease(id: string, path: string, value: unknown): boolean {
  return id === CLEAN_UP && Object.hasOwn(SPELLINGS, path) && limitsRelease(path, path, value);
}

/**
 * Refuses an unknown name that stands for a field that limits what the call releases, unless the body also has that field.
 *
 * @param body is omitted for a name in the URL
 * @throws PoolError `invalid_request`
 */
export function refuseMisnamed(id: string, { name, path = name, value }: UnknownName, body?: unknown): void {
  if (id !== CLEAN_UP || name.length > MAX_NAME_LENGTH) return;
  const plain = name.toLowerCase().replaceAll(/[-_.]/g, '');
  const [suggestion] = Object.entries(SPELLINGS).find(([, names]) => names.test(plain)) ?? [];
  if (suggestion === undefined || valueAt(body, suggestion) !== undefined) return;
  if (!limitsRelease(suggestion, plain, value)) return;
  const remedy = `write ${EXAMPLES[suggestion] ?? suggestion} in the body`;
  const problem = body === undefined ? 'is not read in the URL' : 'is unknown';
  throw new PoolError('invalid_request', `${path} ${problem}, so nothing was released: ${remedy}`, {
    field: path,
    suggestion,
  });
}

/** @param name the caller's name for the field, whose suffix may be a unit */
function limitsRelease(field: string, name: string, value: unknown): boolean {
  if (UNSET.includes(value)) return false;
  if (field === 'complete' || field === 'spare_most') {
    return YES.includes(typeof value === 'string' ? value.toLowerCase() : value);
  }
  if (field !== 'grace_seconds') return true;
  const [, unit = 1] = Object.entries(SECONDS_BY_SUFFIX).find(([suffix]) => name.endsWith(suffix)) ?? [];
  // A text such as "1h" is not a number, and may be longer than the default.
  const seconds = typeof value === 'object' ? NaN : Number(value) * unit;
  return Number.isNaN(seconds) || seconds > DEFAULT_GRACE_SECONDS;
}

function valueAt(fields: unknown, path: string): unknown {
  return path.split('.').reduce((value, name) => Reflect.get(Object(value) as object, name) as unknown, fields);
}
