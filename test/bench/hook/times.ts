/** The second line of `times` has the user and system time of the shell's children, such as `0m1.250s 0m0.310s`. */
export function childrenMsIn(times: string): number {
  const parts = times.split('\n')[1].matchAll(/(\d+)m([\d.]+)s/g);
  return [...parts].reduce((sum, [, minutes, seconds]) => sum + 60_000 * Number(minutes) + 1000 * Number(seconds), 0);
}
