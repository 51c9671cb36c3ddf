import { PoolError } from '../../errors.ts';
import type { OperationId } from '../endpoints.ts';

// Some fields decide which addresses a call releases. If such a field arrives under another name, or in another place, ignoring it would
// release the address of a running VM, or never release anything. So even a lenient call refuses it.

type Place = 'body' | 'URL';

interface ReleaseFields {
  readonly place: Place;
  /** For the path of each field, the names that stand for it, in lower case and without separators. */
  readonly spellings: Readonly<Record<string, RegExp>>;
}

const host = /^(?:(?:if|only)?(?:hosts?|hostid)|(?:node|hypervisor|hv)s?(?:id|name)?)$/;
const network = /^(?:net|network|subnet)(?:id|name)?$/;

const RELEASES: Readonly<Record<string, ReleaseFields>> = {
  'POST /api/v1/reconcile': {
    place: 'body',
    spellings: {
      'scope.vm_id_prefix': /^(?:vms?)?(?:id|name)?prefix$/,
      'scope.tag': /^(?:vm)?tags?$/,
      host: new RegExp(`${host.source}|^(?:server|machine)$`),
      network,
      complete: /^(?:is|list)?compl?ete?(?:d|list)?$/,
      grace_seconds: /^grace(?:period|time)?(?:s|secs?|seconds?|ms|mins?|minutes|hours)?$/,
      dry_run: /^(?:apply|commit|execute)$/,
    },
  },
  'DELETE /api/v1/ip/release/{vm_id}': {
    place: 'URL',
    spellings: { host, network, ip: /^(?:if)?(?:ip|(?:ip)?addr(?:ess)?)$/, if_lifetime: /^(?:if)?lifetime$/ },
  },
  'DELETE /api/v1/ip/release-by-ip/{ip}': { place: 'URL', spellings: { network } },
  'POST /api/v1/allocations/{id}/release': { place: 'URL', spellings: { host } },
  'DELETE /api/v1/vms/{vm_id}': { place: 'URL', spellings: { host, instance: /^instance(?:id)?$/ } },
  'DELETE /api/v1/hosts/{host}/vms/{vm_id}': { place: 'URL', spellings: { mac: /^mac(?:addr(?:ess)?)?$/ } },
} satisfies Partial<Record<OperationId, ReleaseFields>>;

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
  readonly place: Place;
}

/** Whether ignoring this value of a known field would change what the call releases. */
export function decidesRelease(id: string, path: string, value: unknown): boolean {
  return RELEASES[id]?.spellings[path] !== undefined && !UNSET.includes(value);
}

/**
 * Refuses an unknown name that stands for a field that decides what the call releases, unless the request also has that field.
 *
 * @param fields the body or the query, whichever has the call's fields
 * @throws PoolError `invalid_request`
 */
export function refuseMisnamed(id: string, { name, path = name, value, place }: UnknownName, fields: unknown): void {
  const release = RELEASES[id];
  if (!release || name.length > MAX_NAME_LENGTH || UNSET.includes(value)) return;
  const plain = name.toLowerCase().replaceAll(/[-_.]/g, '');
  const [suggestion] = Object.entries(release.spellings).find(([, names]) => names.test(plain)) ?? [];
  if (suggestion === undefined || valueAt(fields, suggestion) !== undefined) return;
  const remedy = `write ${EXAMPLES[suggestion] ?? suggestion} in the ${release.place}`;
  const problem = place === release.place ? 'is unknown' : `is not read in the ${place}`;
  throw new PoolError('invalid_request', `${path} ${problem}, so nothing was released: ${remedy}`, {
    field: path,
    suggestion,
  });
}

function valueAt(fields: unknown, path: string): unknown {
  return path.split('.').reduce((value, name) => Reflect.get(Object(value) as object, name) as unknown, fields);
}
