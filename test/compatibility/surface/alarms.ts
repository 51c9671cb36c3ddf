// The names by which monitoring routes and silences problems.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type * as ChecksModule from '../../../src/cli/doctor/check.ts';
import type * as AttentionModule from '../../../src/client/attention.ts';
import { importSource, sourceOf } from './checkout.ts';

interface Rule {
  readonly alert: string;
  readonly labels: object;
  readonly annotations: object;
}

/** The labels of each alert, and the names of its annotations. Its expression may be corrected. */
export function alertsOf(root: string) {
  const { groups } = parse(readFileSync(join(root, 'config/monitoring/alerts.yaml'), 'utf8'));
  const rules = (groups as { rules: Rule[] }[]).flatMap((group) => group.rules);
  return Object.fromEntries(
    rules.map(({ alert, labels, annotations }) => [alert, { labels, annotations: Object.keys(annotations) }]),
  );
}

/** The codes of `status --check`. A severity decides whether a problem changes the exit code. */
export async function checkCodesOf(root: string) {
  const { ATTENTION_SEVERITIES: severities } = await importSource<typeof AttentionModule>(root, 'attention');
  const { MACHINE_CODES } = await importSource<typeof ChecksModule>(root, 'checks');
  const ignorable = [...Object.keys(severities), ...MACHINE_CODES];

  // These are in no table, because `--ignore` does not accept them.
  const literals = readFileSync(sourceOf(root, 'cli/status/status-check.ts'), 'utf8').matchAll(/\bkind: '(\w+)'/g);
  const others = Array.from(literals, ([, code = '']) => code).filter((code) => !ignorable.includes(code));
  return { codes: [...ignorable, ...others].sort(), severities };
}
