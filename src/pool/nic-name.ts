/** The name of a new NIC: the first `ethN` that is not taken. */
export function newNicName(isTaken: (name: string) => boolean): string {
  let number = 0;
  while (isTaken(`eth${number}`)) number++;
  return `eth${number}`;
}

/** The N of a name that {@link newNicName} has chosen. */
export function nicNumberOf(name: string): number | undefined {
  return /^eth\d\d?$/.test(name) ? Number(name.slice('eth'.length)) : undefined;
}

/** The name under which a VM gets one more address in a network, such as `eth0#1`. @param taken the NICs of its addresses there */
export function additionalNicName(taken: readonly string[]): string {
  const [base = ''] = (taken[0] ?? '').split('#');
  let number = 1;
  while (taken.includes(`${base}#${number}`)) number++;
  return `${base}#${number}`;
}
