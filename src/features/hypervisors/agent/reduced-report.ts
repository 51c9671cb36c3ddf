// A host that cannot report confirms no hold. So the agent repeats a refused report with less in it.
import type { HostReport } from '../../../api/schemas/hosts.ts';
import type { ApiError } from '../../../client/client.ts';

/** The fields that a service or cluster node of 1.2.0 refuses as unknown. */
const NEW_FIELDS = ['defined'] as const;
/** The lists that grow with the number of guests. Together they can exceed the limit of the service or of a proxy. */
const LONG_LISTS = ['inventory', 'pins', 'kept', 'missing', 'unserved', 'defined', 'disputed', 'filter'] as const;

/** Returns the report to send after a refusal, or undefined if sending less would not help. */
export function reducedReport(report: HostReport, { status, details }: ApiError): HostReport | undefined {
  const sizeOf = (field: keyof HostReport): number => JSON.stringify(report[field] ?? []).length;
  const lists = LONG_LISTS.filter((field) => sizeOf(field) > '[]'.length);

  if (status === 413) return without(report, lists.toSorted((a, b) => sizeOf(b) - sizeOf(a)).slice(0, 1));
  if (status !== 400) return undefined;

  // A list has the names that a hypervisor's users have chosen, so one of its entries may be invalid.
  const invalid = lists.filter((field) => String(details.field).startsWith(`${field}[`));
  return without(report, invalid.length > 0 ? invalid : NEW_FIELDS);
}

/** Returns undefined if the report has none of the fields. */
function without(report: HostReport, fields: readonly (keyof HostReport)[]): HostReport | undefined {
  if (!fields.some((field) => field in report)) return undefined;
  const kept = Object.entries(report).filter(([name]) => !fields.some((field) => field === name));
  // A report without `filter` would turn the port filter off.
  return { ...(Object.fromEntries(kept) as HostReport), ...(fields.includes('filter') && { filter: [] }) };
}
