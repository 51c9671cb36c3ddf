import { Programs } from '../setup/programs.ts';
import { hasSystemd } from '../setup/systemd.ts';

/** How long after a boot the service, the agent, and libvirt may take to find each other; microseconds, as in systemd. */
const SETTLING_US = 30e6;
/** A boot that has not finished after this time is stuck; microseconds. */
const BOOT_US = 300e6;

/** Whether systemd is booting this machine, or has just finished. */
export async function isBooting(env: NodeJS.ProcessEnv): Promise<boolean> {
  if (!hasSystemd()) return false;
  const timeOf = async (event: string) => {
    const asked = new Programs(env).run('systemctl', 'show', '--value', `--property=${event}TimestampMonotonic`);
    return Number(await asked.catch(() => NaN));
  };
  const finished = await timeOf('Finish');
  const end = finished === 0 ? (await timeOf('Userspace')) + BOOT_US : finished + SETTLING_US;
  return Number(process.hrtime.bigint() / 1000n) < end;
}
