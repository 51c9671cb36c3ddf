import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compiled } from '../../support/bundle.ts';
import { Hypervisor, missingHypervisor } from '../../support/programs/hypervisor.ts';
import { quoted } from '../../support/programs/machine.ts';
import { until } from '../../support/until.ts';
import type { Options } from '../options.ts';
import { formatNumber } from '../spread.ts';
import type { Progress } from '../suite.ts';
import { type Life, PERIODS, WARM } from './levels.ts';
import type { HostReading } from './turnover.ts';

const TURNOVER = fileURLToPath(new URL('turnover.ts', import.meta.url));

/** In both sizes, the first period uses every address. `waves` is for one period, and `wave` is the VMs that run at the same time. */
const SIZES = {
  full: { waves: 20, wave: 100, prefixLength: 22 },
  quick: { waves: 1, wave: 5, prefixLength: 29 },
};

/** Sends virsh to libvirtd's test driver, whose domains have states and events, but no QEMU process. `uri` prints the usual URI. */
const VIRSH = `#!/bin/bash
set -- "\${@/#qemu:*/test+unix:///default}"
uri=$'echo "qemu:///system\\n"'
exec /usr/bin/virsh "\${@/#uri;/$uri;}"
`;

/**
 * An agent with a real libvirtd and dnsmasq lives through VMs whose IDs, names, and MACs never recur.
 *
 * The level of its CPU time comes from a second, young host, which works during the last period and so meets the same noise. The client's
 * CPU time is no use as a reference here: it is a tenth of the agent's, and varies by half between periods.
 */
export async function ageAgent({ quick }: Options, progress: Progress): Promise<Life[]> {
  const missing = missingHypervisor();
  if (missing) throw new Error(missing);
  const size = SIZES[quick ? 'quick' : 'full'];
  const vmsAfter = (periods: number): string => formatNumber(periods * size.waves * size.wave, 0);
  const hosts: Hypervisor[] = [];
  const stop = (): void => hosts.forEach(({ machine }) => void machine.stop());
  const startHost = async (): Promise<RunPeriod> => {
    const host = await Hypervisor.make();
    hosts.push(host);
    return startTurnover(host, size);
  };
  process.once('exit', stop);
  try {
    const runOld = await startHost();
    const runYoung = await startHost();
    const readings: HostReading[] = [];
    let young: HostReading | undefined;
    for (let period = 1; period <= PERIODS; period++) {
      const pair = await Promise.all([runOld(), period > PERIODS - WARM ? runYoung() : undefined]);
      readings.push(pair[0]);
      young = pair[1];
      progress(`the agent has served ${vmsAfter(period)} VMs`);
    }
    const lifeOf = (role: keyof HostReading, title: string): Life => ({
      title,
      readings: readings.map((each) => ({ ...each[role], relativeCpu: undefined, pairedCpu: each[role].cpu })),
      levels: { pairedCpu: young?.[role].cpu },
    });
    return [lifeOf('agent', `An agent after ${vmsAfter(PERIODS)} VMs`), lifeOf('server', 'The server of that agent')];
  } finally {
    process.off('exit', stop);
    await Promise.all(hosts.map((host) => host.stop()));
  }
}

/** Takes a host through its next period. */
type RunPeriod = () => Promise<HostReading>;

async function startTurnover(host: Hypervisor, { waves, wave, prefixLength }: typeof SIZES.full): Promise<RunPeriod> {
  host.write('virsh', VIRSH);
  await host.run(`install virsh bin/virsh
    ip netns add guests; ip link add br0 up type bridge; ip address add 10.88.0.1/${prefixLength} dev br0
    ip link add port0 master br0 up type veth peer name eth0 netns guests
    nsenter --net=/run/netns/guests sh -c 'ip link set eth0 up; ip route add default dev eth0'
    touch readings turnover.log`);
  const program = [process.execPath, ...(await compiled(TURNOVER))].map(quoted).join(' ');
  const command = `${program} 10.88.0.0/${prefixLength} ${waves} ${wave} > readings || echo FAILED`;
  await host.machine.start(`nsenter --net=/run/netns/guests sh -c ${quoted(command)}`, 'turnover.log');

  const read = (name: string): string => readFileSync(join(host.machine.folder, name), 'utf8');
  let period = 0;
  const lineOfPeriod = (): string | undefined => {
    if (read('turnover.log').endsWith('FAILED\n')) throw new Error(read('turnover.log'));
    return read('readings').split('\n').slice(0, -1)[period - 1];
  };
  return async () => {
    host.write(`period-${++period}`, '');
    return JSON.parse(await until(lineOfPeriod, { limitMs: Infinity })) as HostReading;
  };
}
