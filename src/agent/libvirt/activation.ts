import { execFile } from 'node:child_process';

const TIMEOUT_MS = 10_000;

/** Whether libvirt is stopped, and a connection would make systemd start it again. */
export async function wouldStartLibvirt(PATH: string | undefined): Promise<boolean> {
  const isActive = (...units: string[]) =>
    new Promise<boolean>((resolve) => {
      const options = { env: { PATH }, timeout: TIMEOUT_MS };
      execFile('systemctl', ['is-active', '--quiet', ...units], options, (error) => resolve(error === null));
    });
  return (
    (await isActive('libvirtd-ro.socket', 'virtqemud-ro.socket')) &&
    !(await isActive('libvirtd.service', 'virtqemud.service'))
  );
}
