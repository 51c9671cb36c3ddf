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
import { type Life, PERIODS } from './levels.ts';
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

/** An agent with a real libvirtd and dnsmasq lives through VMs whose IDs, names, and MACs never recur. */
export async function ageAgent({ quick }: Options, progress: Progress): Promise<Life[]> {
  const missing = missingHypervisor();
  if (missing) throw new Error(missing);
  const { waves, wave, prefixLength } = SIZES[quick ? 'quick' : 'full'];
  const host = await Hypervisor.make();
  const stop = (): void => void host.machine.stop();
  process.once('exit', stop);
  try {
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
    const readings: HostReading[] = [];
    const nextLine = (): string | undefined => {
      if (read('turnover.log').endsWith('FAILED\n')) throw new Error(read('turnover.log'));
      return read('readings').split('\n').slice(0, -1)[readings.length];
    };
    while (readings.length < PERIODS) {
      readings.push(JSON.parse(await until(nextLine, { limitMs: Infinity })) as HostReading);
      progress(`the agent has served ${readings.length * waves * wave} VMs`);
    }
    const title = `An agent after ${formatNumber(PERIODS * waves * wave, 0)} VMs`;
    return [
      { title, readings: readings.map(({ agent }) => agent) },
      { title: 'The server of that agent', readings: readings.map(({ server }) => server) },
    ];
  } finally {
    process.off('exit', stop);
    await host.stop();
  }
}
