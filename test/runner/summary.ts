import type { Result } from './results.ts';
import type { Attempt } from './supervise.ts';
import { tierOf } from './tiers.ts';

/** Why a file counts as failed; nothing if it does not. */
export function failuresOf({ task, failed, skipped, problem }: Attempt): string[] {
  const strict = process.env.CI ? 'CI' : tierOf(task.file) === 'default' ? 'the default tier' : undefined;
  const forbidden = strict ? skipped.map((name) => `Skipped, which ${strict} does not allow: ${name}`) : [];
  return [...failed, ...forbidden, ...(problem === undefined ? [] : [problem])];
}

export function statusOf(attempt: Attempt): Result['status'] {
  if (failuresOf(attempt).length > 0) return 'failed';
  return attempt.skipped.length > 0 ? 'skipped' : 'passed';
}

/** The line for a file that has ended. Its output follows unless the file passed. */
export function formatFile(attempt: Attempt, label: string, progress: string, isVerbose: boolean): string {
  const { task, elapsed, output, problem, logs } = attempt;
  const line = `${progress} ${label.padEnd(7)} ${elapsed.toFixed(1).padStart(6)} s  ${task.file}\n`;
  if (label === 'passed' && !isVerbose) return line;
  const details = [output.trimEnd(), problem, logs].filter(Boolean).join('\n');
  return details === '' ? line : `${line}${details.replace(/^(?=.)/gm, '    ')}\n`;
}

/** A table with the most expensive file first, and a total. */
export function formatTimes(attempts: readonly Attempt[]): string {
  const row = (cpu: number, elapsed: number, name: string) =>
    `${cpu.toFixed(1).padStart(7)} ${elapsed.toFixed(1).padStart(10)}  ${name}\n`;
  const rows = attempts.toSorted((a, b) => b.cpu - a.cpu).map(({ cpu, elapsed, task }) => row(cpu, elapsed, task.file));
  const total = row(sum(attempts.map(({ cpu }) => cpu)), sum(attempts.map(({ elapsed }) => elapsed)), 'total');
  return `\n  CPU s  elapsed s  file\n${rows.join('')}${total}`;
}

/** The files that had a second attempt, with the reason. */
export function formatRetries(attempts: readonly Attempt[]): string {
  const retried = attempts.flatMap(({ task }) => (task.retriedAfter ? [`${task.file}: ${task.retriedAfter}`] : []));
  const firstFailures = (hasFailedAgain: boolean) =>
    attempts
      .filter((attempt) => (statusOf(attempt) === 'failed') === hasFailedAgain)
      .flatMap(({ task }) => (task.repeatedAfter ?? []).map((text) => `${task.file}: ${text}`));
  return [
    formatList('Retried once, because an outside program crashed:', retried),
    formatList('Flaky: passed alone, after this failure:', firstFailures(false)),
    formatList('Failed again alone, after this failure:', firstFailures(true)),
  ].join('');
}

/** A heading with its lines; nothing if there are no lines. */
export function formatList(heading: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : `\n${heading}\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

/** The closing lines of Node's own runner, which other tools read. A file that fails outside its tests counts as one failed test. */
export function formatTotals(attempts: readonly Attempt[]): string {
  const pass = sum(attempts.map(({ passed }) => passed));
  const fail = sum(attempts.map((attempt) => failuresOf(attempt).length));
  const skipped = sum(attempts.map((attempt) => (statusOf(attempt) === 'skipped' ? attempt.skipped.length : 0)));
  const totals = { tests: pass + fail + skipped, pass, fail, skipped, duration_ms: Math.round(performance.now()) };
  return `\n${Object.entries(totals)
    .map(([name, count]) => `ℹ ${name} ${count}\n`)
    .join('')}`;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
