/** The name of a new NIC: the first `ethN` that is not taken. */
export function newNicName(isTaken: (name: string) => boolean): string {
  let number = 0;
  while (isTaken(`eth${number}`)) number++;
  return `eth${number}`;
}

/** Returns the N of a name from `eth0` to `eth99`, or undefined for any other name. */
export function nicNumberOf(name: string): number | undefined {
  return /^eth\d\d?$/.test(name) ? Number(name.slice('eth'.length)) : undefined;
}

/**
 * Returns the NIC name for a VM's additional address in a network, such as `eth0#1`.
 *
 * @param taken the NIC names that the VM already uses in that network
 */
export function additionalNicName(taken: readonly string[]): string {
  const [base = ''] = (taken[0] ?? '').split('#');
  let number = 1;
  while (taken.includes(`${base}#${number}`)) number++;
  return `${base}#${number}`;
}
