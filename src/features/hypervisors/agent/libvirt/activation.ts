import { execFile } from 'node:child_process';

const TIMEOUT_MS = 10_000;

/** Whether systemd has finished starting libvirt's daemon. False on a host without systemd. */
export function isLibvirtActive(PATH: string | undefined): Promise<boolean> {
  return isAnyActive(PATH, 'libvirtd.service', 'virtqemud.service');
}

/** Whether libvirt is stopped, and a connection would make systemd start it again. */
export async function wouldStartLibvirt(PATH: string | undefined): Promise<boolean> {
  return (await isAnyActive(PATH, 'libvirtd-ro.socket', 'virtqemud-ro.socket')) && !(await isLibvirtActive(PATH));
}

function isAnyActive(PATH: string | undefined, ...units: string[]): Promise<boolean> {
  return new Promise((resolve) => {
    const options = { env: { PATH }, timeout: TIMEOUT_MS };
    execFile('systemctl', ['is-active', '--quiet', ...units], options, (error) => resolve(error === null));
  });
}
