// A host that cannot report confirms no hold. So the agent repeats a refused report with less in it.
import type { HostReport } from '../../../api/schemas/hosts.ts';
import type { ApiError } from '../../../client/client.ts';

/**
 * The lists that grow with the number of guests. Together they can exceed the limit of the service or of a proxy. Those that protect
 * addresses come last, so that they are given up last. Without `kept`, the host would seem silent when another host asks to take over one
 * of its running VMs; see ../hosts/takeovers.ts.
 */
const LONG_LISTS = ['missing', 'filter', 'defined', 'unserved', 'pins', 'inventory', 'kept', 'disputed'] as const;

/** Returns the report to send after a refusal, or undefined if sending less would not help. */
export function reducedReport(report: HostReport, { status, details }: ApiError): HostReport | undefined {
  const lists = LONG_LISTS.filter((field) => JSON.stringify(report[field] ?? []) !== '[]');

  if (status === 413) return without(report, lists.slice(0, 1));
  if (status !== 400) return undefined;

  // A list has the names that a hypervisor's users have chosen, so one of its entries may be invalid.
  const refused = String(details.field);
  return without(
    report,
    lists.filter((field) => refused.startsWith(`${field}[`)),
  );
}

/** Returns undefined if the report has none of the fields. */
function without(report: HostReport, fields: readonly (keyof HostReport)[]): HostReport | undefined {
  if (!fields.some((field) => field in report)) return undefined;
  const kept = Object.entries(report).filter(([name]) => !fields.some((field) => field === name));
  // A report without `filter` would turn the port filter off.
  return { ...(Object.fromEntries(kept) as HostReport), ...(fields.includes('filter') && { filter: [] }) };
}
