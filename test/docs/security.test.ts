import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROLES } from '../../src/access/roles.ts';
import { OF_ONE_HOST, type Rule, RULES } from '../../src/access/rules.ts';
import { pageText } from '../support/page.ts';

const PAGE = 'docs/operate/security.md';

/** The table of rules for people. Calls that need no token are not in it. */
function table(): string {
  const heads = ['call', ...ROLES, 'own'];
  const rows = Object.entries<Rule>(RULES).flatMap(([operation, rule]) => {
    if (rule === 'everybody') return [];
    const marks = [...ROLES.map((role) => rule.includes(role)), OF_ONE_HOST.has(operation)];
    return [[`\`${operation}\``, ...marks.map((isPermitted) => (isPermitted ? 'yes' : ''))]];
  });
  return [heads, heads.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |\n`.replaceAll('  ', ' '))
    .join('');
}

describe('the table of roles in docs/operate/security.md', () => {
  it('is that of access/rules.ts; IPPOOL_WRITE_DOCS=1 writes it', () => {
    const text = pageText(PAGE);
    const start = text.indexOf('| call | ');
    const before = start < 0 ? text : text.slice(0, start);
    const after = start < 0 ? '' : text.slice(start).replace(/^(\|.*\n)+/, '');
    const expected = before + table() + after;
    if (process.env.IPPOOL_WRITE_DOCS) writeFileSync(new URL(`../../${PAGE}`, import.meta.url), expected);
    else assert.equal(text, expected);
  });
});
