type Counts = ReadonlyMap<string, number>;

/** The share of refused starts by cause, and the remedies that the healing has used. */
export function summaryOf(counts: Counts): string[] {
  const verdicts = rowsOf(counts, 'verdict: ');
  const refusals = verdicts.filter(([verdict]) => verdict !== 'allowed');
  const remedies = rowsOf(counts, 'remedy: ');
  const starts = totalOf(verdicts);
  const refused = totalOf(refusals);
  const line = ([what, count]: [string, number]) => `${String(count).padStart(9)} ${what}`;
  return [
    `${refused} of ${starts} starts were refused during the faults (${((100 * refused) / (starts || 1)).toFixed(1)} %)`,
    ...refusals.map(line),
    `${totalOf(remedies)} remedies were used afterwards`,
    ...remedies.map(line),
  ];
}

function rowsOf(counts: Counts, prefix: string): [string, number][] {
  return [...counts]
    .filter(([what]) => what.startsWith(prefix))
    .map(([what, count]): [string, number] => [what.slice(prefix.length), count])
    .sort((a, b) => b[1] - a[1]);
}

function totalOf(rows: readonly [string, number][]): number {
  return rows.reduce((sum, [, count]) => sum + count, 0);
}
