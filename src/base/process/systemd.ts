import { spawn, spawnSync } from 'node:child_process';

interface Log {
  warn(facts: object, message: string): void;
}

/**
 * Sends states to systemd if it expects notifications (sd_notify(3)). Node cannot write to a Unix datagram socket, so this runs
 * systemd-notify.
 *
 * @param states in wire format, such as READY=1, because the flag --stopping would require systemd 253
 */
export function notify(socket: string | undefined, log: Log, ...states: string[]): void {
  if (socket === undefined) return;
  const child = spawn('systemd-notify', [`--pid=${process.pid}`, ...states], { stdio: 'ignore' });
  child.on('error', (error) => log.warn({ err: error }, 'cannot notify systemd: systemd-notify is missing'));
  child.on('exit', (code) => {
    if (code !== 0) log.warn({ code, states }, 'cannot notify systemd: systemd-notify failed');
  });
}

/** Reports readiness just before the process exits with success. Otherwise, systemd would count the start as failed, and repeat it. */
export function notifyBeforeExit(socket: string | undefined): void {
  if (socket !== undefined) spawnSync('systemd-notify', [`--pid=${process.pid}`, 'READY=1'], { stdio: 'ignore' });
}
