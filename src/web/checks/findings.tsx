import { useState } from 'preact/hooks';
import type { Finding } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, CurlCommand, ErrorMessage, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { ExportMenu } from '../table/export.tsx';
import { filtersIn, NETWORK_FILTERS, splitFilters, type TableFilter, TEXT_FILTER } from '../table/filter.ts';
import { ActiveFilters, FilterBar } from '../table/filter-bar.tsx';
import { pageOf, type Valued } from '../table/rows.ts';
import { rowsMatching } from './matching.ts';
import { RuleGroup, SEVERITY_STYLES } from './rule-group.tsx';
import { RULES, titleOfRule } from './rules.ts';

/** The fields of a finding that are searched and exported. */
const COLUMNS: readonly Valued<Finding>[] = [
  { name: 'severity', value: ({ severity }) => severity },
  { name: 'problem', value: ({ problem }) => problem },
  { name: 'rule', value: ({ rule }) => rule },
  { name: 'remedy', value: ({ remedy }) => remedy },
  { name: 'objects', value: ({ objects }) => objects.map(({ at }) => at).join(' ') },
  { name: 'command', value: ({ command }) => command },
];
const FILTERS: readonly TableFilter[] = [
  TEXT_FILTER,
  {
    name: 'severity',
    title: 'Severity',
    options: Object.keys(SEVERITY_STYLES),
    titleOf: (severity) => Object.entries(SEVERITY_STYLES).find(([name]) => name === severity)?.[1][0] ?? severity,
  },
  { name: 'rule', title: 'Rule', options: RULES, titleOf: titleOfRule },
  ...NETWORK_FILTERS,
];

/** Lists the findings of the health rules, grouped by rule, the most severe first. */
export function FindingsTab({ client, route }: PageProps) {
  const [run, setRun] = useState(0);
  const { value: report, error } = useLoaded(undefined, () => client.check(), [client, run]);

  const set = filtersIn(route.query, FILTERS);
  const isFiltered = Object.keys(set).length > 0;
  const filter = async () => {
    if (!report) return undefined;
    const { ofNetworks, filters } = splitFilters(set);
    const found = await rowsMatching(client, report.findings, ({ objects }) => objects, ofNetworks);
    return pageOf(found, COLUMNS, { filters, sort: undefined, cursor: undefined, limit: Infinity }).rows;
  };
  const { value: findings, error: filterError } = useLoaded(undefined, filter, [report, JSON.stringify(set)]);
  if (!report) return <Pending error={error} />;

  const { networks, allocations } = report;
  return (
    <section class="list">
      <div class="tools">
        <h1>Checks</h1>
        <FilterBar filters={FILTERS} query={route.query} />
        <ExportMenu
          title="Findings"
          columns={COLUMNS}
          load={() => Promise.resolve({ rows: findings ?? [], next: undefined })}
        />
        <button type="button" class="primary" onClick={() => setRun(run + 1)}>
          Check again
        </button>
      </div>
      <ErrorMessage error={error ?? filterError} />
      <p class="hint" role="status">
        Checked the records of {counted(networks, 'network')} and {counted(allocations, 'allocation')}. For what is
        wrong right now, such as an address conflict, see the <a href={linkTo('')}>overview</a>.
      </p>
      <ActiveFilters filters={FILTERS} query={route.query} />
      {byRule(findings ?? []).map((group, index) => (
        <RuleGroup
          key={group[0].rule}
          findings={group}
          isOpen={isFiltered || index === 0 || group[0].severity !== 'info'}
        />
      ))}
      {findings?.length === 0 && (
        <div class="empty">{isFiltered ? 'Nothing matches these filters.' : 'The records pass every check.'}</div>
      )}
      <CurlCommand path="/api/v1/check" />
    </section>
  );
}

/** Groups findings by rule, in the order of each rule's first finding. */
function byRule(findings: readonly Finding[]): [Finding, ...Finding[]][] {
  const groups = new Map<string, [Finding, ...Finding[]]>();
  for (const finding of findings) {
    const group = groups.get(finding.rule);
    if (group) group.push(finding);
    else groups.set(finding.rule, [finding]);
  }
  return [...groups.values()];
}
