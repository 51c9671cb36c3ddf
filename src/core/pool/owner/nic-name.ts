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

/** Whether a name is that of a guest's first NIC: no name, or the one that Linux gives it on the usual hypervisors. */
export function isFirstNicName(name: string): boolean {
  return /^(?:|eth0|net0|ens3|ens18|ens160|ens192|enp0s3|enp1s0|enp6s18)$/.test(name);
}

/** Returns the N of Proxmox's device `netN` for `netN`, `ethN`, and the names `ens18` to `ens23` that its guests use. */
export function deviceNumberIn(name: string): number | undefined {
  const [, own, slot] = /^(?:(?:eth|net)(0|[1-9]\d?)|(?:ens|enp6s)(1[89]|2[0-3]))$/.exec(name) ?? [];
  if (own !== undefined) return Number(own);
  return slot === undefined ? undefined : Number(slot) - 18;
}

/** Whether an operating system or a hypervisor may have chosen a name. Any other, such as `backup`, tells the NIC's purpose. */
export function isDeviceName(name: string): boolean {
  return /^(?:eth|en[opsx]|em|net|nic|vtnet|vmx|hn|xn)\D*\d|^ethernet$/i.test(name);
}

/** Whether a request without a NIC name may mean the NIC with this name. It never means a later device, such as `eth1`. */
export function mayBeFirstNic(name: string): boolean {
  return name !== '' && !name.includes('#') && (deviceNumberIn(name) ?? 0) === 0;
}
