/** Bytes for people, such as `33 MB`. */
export function sizeText(bytes: number): string {
  const [unit, factor] = bytes < 1e6 ? ['kB', 1e3] : bytes < 1e9 ? ['MB', 1e6] : ['GB', 1e9];
  return `${Math.ceil(bytes / factor)} ${unit}`;
}
