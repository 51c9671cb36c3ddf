import { escapeFormula } from '../values/csv-cell.ts';
import type { Plan, PlannedBlock } from '../schemas/plans.ts';

// Plans as text, for people and for other programs.

export const PLAN_FORMATS = ['text', 'csv', 'tfvars'] as const;
export type PlanFormat = (typeof PLAN_FORMATS)[number];

/** A plan in a format other than JSON, and its media type. */
interface PlanText {
  readonly type: string;
  readonly text: string;
}

export function formatPlan(plan: Plan, format: PlanFormat): PlanText {
  if (format === 'csv') return { type: 'text/csv', text: csvOf(plan) };
  return { type: 'text/plain', text: format === 'text' ? drawingOf(plan) : variablesOf(plan) };
}

/**
 * Draws the blocks of a plan as a tree, followed by the requirements that did not fit.
 *
 *     10.0.0.0/16
 *     ├ 10.0.0.0/21    customer
 *     └ 10.0.8.0/25    infrastructure
 */
function drawingOf(plan: Plan): string {
  const inside = new Map<string | null, PlannedBlock[]>();
  for (const block of plan.blocks) {
    const parts = inside.get(block.parent_ref);
    if (parts) parts.push(block);
    else inside.set(block.parent_ref, [block]);
  }

  const [root, another] = inside.get(null) ?? [];
  const added = root && !root.existing && !another && root.cidr === plan.container ? root : undefined;
  const lines = [
    { text: plan.container ?? `VRF ${plan.vrf}`, note: added ? `${added.name || added.ref} (new container)` : '' },
  ];

  const draw = (parent: string | null, indent: string) => {
    const parts = inside.get(parent) ?? [];
    for (const [nth, { ref, cidr, name, existing }] of parts.entries()) {
      const isLast = nth === parts.length - 1;
      lines.push({
        text: `${indent}${isLast ? '└' : '├'} ${cidr}`,
        note: `${name || ref}${existing ? ' (exists)' : ''}`,
      });
      draw(ref, `${indent}${isLast ? ' ' : '│'} `);
    }
  };
  draw(added?.ref ?? null, '');

  const width = lines.reduce((most, { text }) => Math.max(most, text.length), 0) + 2;
  const drawn = lines.map(({ text, note }) => (note === '' ? text : text.padEnd(width) + note));
  return [...drawn, ...problemsOf(plan), ''].join('\n');
}

const REASONS = {
  no_room: 'has no room',
  not_free: 'is not free',
  no_parent: 'has no place, because its container has none',
} as const;

function problemsOf({ unsatisfied, missing, container }: Plan): string[] {
  if (unsatisfied.length === 0) return [];
  const problems = unsatisfied.map(({ ref, prefix_length, reason, fits }) => {
    const remedy = fits === null ? '' : `; a /${fits} still fits`;
    return `${ref} (/${prefix_length}) ${REASONS[reason]}${reason === 'no_room' ? remedy : ''}`;
  });
  const changes = missing.map(({ parent_ref, prefix_length }) => {
    return `With one more free /${prefix_length} in ${parent_ref ?? container ?? 'it'}, there is room for all`;
  });
  return ['', ...problems, ...changes];
}

const COLUMNS = ['cidr', 'kind', 'name', 'purpose', 'ref', 'parent_ref', 'priority'] as const;

/** Formats the blocks as CSV (RFC 4180), which `ippool import` can read. */
function csvOf({ blocks }: Plan): string {
  const rows = blocks.map((block) => COLUMNS.map((column) => cellOf(block[column])));
  return [COLUMNS, ...rows].map((cells) => `${cells.join(',')}\r\n`).join('');
}

function cellOf(value: string | number | null): string {
  const text = escapeFormula(String(value ?? ''));
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** A variable with a map for `for_each`: https://developer.hashicorp.com/terraform/language/values/variables */
function variablesOf({ blocks }: Plan): string {
  const entries = blocks.map(({ ref, kind, cidr, name, purpose, parent_ref }) => {
    const members = Object.entries({ cidr, kind, name, purpose, parent: parent_ref });
    return `  ${quoted(ref)} = { ${members.map(([key, value]) => `${key} = ${quoted(value)}`).join(', ')} }\n`;
  });
  return `networks = {\n${entries.join('')}}\n`;
}

function quoted(text: string | null): string {
  return text === null ? 'null' : JSON.stringify(text).replaceAll(/([$%])\{/g, '$1$1{');
}
