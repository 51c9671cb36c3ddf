import type { Finding } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import type { Color, ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { messageCells } from '../views/network-columns.ts';

const SEVERITIES = ['error', 'warning', 'info'] as const;
const COLORS: Readonly<Record<Finding['severity'], Color>> = { error: 'red', warning: 'yellow', info: 'dim' };

const FINDINGS: ListLayout<Finding> = {
  none: 'No problems found.',
  nameOf: ({ id }) => id,
  columns: [
    {
      name: 'severity',
      head: 'Severity',
      rank: 2,
      cell: ({ severity }) => severity,
      color: ({ severity }) => COLORS[severity],
    },
    { name: 'rule', head: 'Rule', rank: 4, cell: ({ rule }) => rule },
    {
      name: 'problem',
      head: 'Problem',
      rank: 1,
      shrinksTo: 40,
      wraps: true,
      ...messageCells(({ problem }) => problem),
    },
    { name: 'remedy', head: 'Remedy', rank: 5, shrinksTo: 20, ...messageCells(({ remedy }) => remedy) },
    { name: 'command', head: 'Command', rank: 3, ...messageCells(({ command }) => command) },
  ],
};

export const check: Command = {
  words: 'check',
  group: 'Networks',
  help: 'Check networks and allocations for problems; exit code 1 if any are found',
  flags: [
    {
      name: 'severity',
      kind: 'text',
      choices: SEVERITIES,
      help: 'Minimum severity to show and to fail on (default: warning)',
    },
    NETWORK_FLAG,
    VRF_FLAG,
    ...viewFlags(FINDINGS.columns),
  ],
  examples: ['check', 'check --severity info', 'check -n default --json'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const chosen = input.oneOf('severity', SEVERITIES);
    const severity = chosen ?? 'warning';
    const where = { network: input.text('network'), vrf: input.text('vrf') };
    const { findings: all, counts } = await (await client()).check({ ...where, severity: chosen ?? 'info' });
    const findings = chosen ? all : all.filter((finding) => finding.severity !== 'info');

    await out.list(findings, FINDINGS);
    if (out.isTable && severity === 'warning' && counts.info > 0) {
      await out.line(`Use --severity info to see ${plural(counts.info, 'note')}.`);
    }

    // Warn of unknown hosts even at the default severity, because a misspelled host keeps its VMs from starting. The warning does not
    // change the exit code, because an unknown host may be valid: a host that only uses the hook has no agent.
    if (!chosen) {
      for (const { rule, problem, remedy, command } of all) {
        if (rule === 'unknown_host') out.warn(`${problem}. ${remedy}: ${command}`);
      }
    }

    if (findings.length === 0 && out.isTable && out.stdout.isTTY === true) {
      await out.line('For hosts, guests, and the cluster, see ippool status.');
    }
    return findings.length === 0 ? 0 : 1;
  },
};
