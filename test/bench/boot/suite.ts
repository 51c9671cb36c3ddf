import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hookSettings } from '../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { Host, missingHost } from '../../features/hypervisors/dnsmasq/host.ts';
import { quoted } from '../../support/programs/machine.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { HOOK, inputOf } from './calls.ts';
import type { Storm } from './storm.ts';

/** Each spread is over the medians of the rounds. */
interface Comparison {
  readonly name: string;
  readonly curlMs: Spread;
  readonly hookMs: Spread;
  readonly ratio: Spread;
}

interface Case {
  readonly name: string;
  /** Lines of shell, in which $1 is the number of a VM. */
  readonly hook: string;
  readonly isKnown: boolean;
}

interface Boot {
  readonly pool: number;
  readonly comparisons: readonly Comparison[];
  readonly storm: Storm;
}

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const SOCKET = '/run/agent.sock';
const DNSMASQ = '/var/lib/dnsmasq';
const EXPORT_SETTINGS = 'export IPPOOL_HOOK_SETTINGS=$PWD/hook.conf';
const PREPARE = `${quoted(HOOK)} vm prepare begin - < $1.domain`;

const CASES: readonly Case[] = [
  { name: 'first start of a VM', hook: PREPARE, isKnown: false },
  { name: 'later start', hook: PREPARE, isKnown: true },
  {
    name: 'first start, all four calls',
    hook: `${PREPARE}; ${quoted(HOOK)} lan port-created begin - < $1.port
      ${quoted(HOOK)} vm start begin - < $1.domain; ${quoted(HOOK)} vm started begin - < $1.domain`,
    isKnown: false,
  },
];

/** The libvirt hook, with a real service, agent, and dnsmasq in a network namespace. Needs root and `npm run test:setup`. */
export const boot: Suite<Boot> = {
  async measure({ quick, rounds, guests: starts = quick ? 20 : 500 }, progress) {
    const missing = missingHost();
    if (missing) throw new Error(missing);
    const pool = (quick ? 25 : 40) * starts;
    const pairs = quick ? 3 : 20;
    const host = await Host.make();
    try {
      await setUp(host, pool, progress);
      let next = starts + 1;
      const comparisonOf = async (each: Case, pairs: number): Promise<Comparison> => {
        const medians = [];
        for (let round = 1; round <= rounds; round++, next += 2 * pairs) {
          progress(`${each.name}, round ${round}`);
          medians.push(await compare(host, each, next, pairs));
        }
        return {
          name: each.name,
          curlMs: spreadOf(medians.map(({ curl }) => curl)),
          hookMs: spreadOf(medians.map(({ hook }) => hook)),
          ratio: spreadOf(medians.map(({ curl, hook }) => hook / curl)),
        };
      };
      // Before the storm: with its leases, the time of dnsmasq would hide that of the hook.
      const comparisons: Comparison[] = [];
      for (const each of CASES) comparisons.push(await comparisonOf(each, pairs));
      progress(`a storm of ${starts} starts`);
      const storm = await host.run(`${EXPORT_SETTINGS}; cd ${quoted(ROOT)}
        nsenter --net=/run/netns/guests ${quoted(process.execPath)} --import tsx test/bench/boot/storm.ts 1 ${starts}`);
      const crowded = { name: `first start, with ${starts} leases`, hook: PREPARE, isKnown: false };
      comparisons.push(await comparisonOf(crowded, 2));
      return { pool, comparisons, storm: JSON.parse(storm) as Storm };
    } finally {
      await host.machine.stop();
    }
  },

  tables: ({ pool, comparisons, storm }) => [
    {
      title: 'The libvirt hook against one bare curl of the same request',
      head: ['', 'curl, ms', 'hook, ms', 'hook ÷ curl'],
      rows: comparisons.map(({ name, curlMs, hookMs, ratio }) => [
        name,
        formatSpread(curlMs, 1),
        formatSpread(hookMs, 1),
        formatSpread(ratio, 2),
      ]),
      notes: [
        'The goal for one call is at most 1.5. The two alternate, and both wait until dnsmasq serves the address.',
        'libvirt makes four calls for a start with one NIC; two of them reach the agent.',
      ],
    },
    {
      title: `A storm of starts, with ${formatNumber(pool, 0)} VMs in the network`,
      head: ['starts', 'refused', 'first DISCOVER answered', 'distinct addresses', 'seconds', 'hook, ms', 'lease, ms'],
      rows: [
        [
          ...[storm.starts, storm.refusals.length, storm.answered, storm.addresses].map((count) =>
            formatNumber(count, 0),
          ),
          formatNumber(storm.seconds, 1),
          formatSpread(storm.hookMs, 0),
          formatSpread(storm.leaseMs, 0),
        ],
      ],
      notes: [
        'Each guest sends one DISCOVER as soon as its hook has returned, and waits up to 30 s for the answer.',
        ...new Set(storm.refusals),
      ],
    },
  ],
};

/** The VMs of the pool run on other hosts of the same segment, so this host's dnsmasq serves their names. */
async function setUp(host: Host, pool: number, progress: Progress): Promise<void> {
  const write = (name: string, text: string) => writeFileSync(join(host.machine.folder, name), text);
  await host.run(`ip netns add guests; ip link add br0 up type bridge; ip address add 10.88.0.1/16 dev br0
    ip link add port0 master br0 up type veth peer name eth0 netns guests
    nsenter --net=/run/netns/guests sh -c 'ip link set eth0 up; ip route add default dev eth0'`);
  await host.serve('ippool serve --network 10.88.0.0/16 --data data');
  const send = (method: string, path: string, body: object) => {
    write('body.json', JSON.stringify(body));
    return host.run(`curl -sS --fail-with-body -o response.log -X ${method} -H 'Content-Type: application/json' \
      --data-binary @body.json http://127.0.0.1:8080/api/v1/${path}`);
  };
  await send('PATCH', 'networks/default', { unique_mac: true, domain: 'vm.test' });
  for (let first = 0; first < pool; first += 500) {
    progress(`filling the pool: ${first} of ${pool}`);
    const requests = Array.from({ length: Math.min(500, pool - first) }, (_, index) => {
      const name = `other${first + index}`;
      return { network: 'default', vm_id: name, hostname: name, mac: 'auto', host: `other${index % 40}` };
    });
    await send('POST', 'allocations/bulk', { atomic: true, requests });
  }

  progress('starting the agent and dnsmasq');
  const bindings = [{ libvirt_network: 'lan', networks: ['default'], dnsmasq: DNSMASQ }];
  const settings = { host: 'hv1', socket: SOCKET, state_dir: `${host.machine.folder}/state`, bindings };
  write('agent.json', JSON.stringify(settings));
  write('hook.conf', hookSettings(settings));
  await host.machine.start('ippool agent --config $PWD/agent.json', 'agent.log');
  await host.machine.until(`test -S ${SOCKET} && grep dhcp-range ${DNSMASQ}/ippool.conf`);
  await host.run(`dnsmasq --conf-file=${DNSMASQ}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
    --log-facility=$PWD/dnsmasq.log`);
  await host.machine.until(`busybox nslookup -type=A other${pool - 1}.vm.test 10.88.0.1`);
}

/** One round, timed by the shell: spawning from Node would add the same large cost to both sides. @returns the medians, in ms */
async function compare(host: Host, { hook, isKnown }: Case, first: number, pairs: number) {
  const last = first + 2 * pairs - 1;
  for (let number = first; number <= last; number++) {
    for (const [kind, xml] of Object.entries(inputOf(number))) {
      writeFileSync(join(host.machine.folder, `${number}.${kind}`), xml);
    }
  }
  const output = await host.run(`${EXPORT_SETTINGS}
    post() { curl --silent --fail -H X-Hook-Version:2 --unix-socket ${SOCKET} --data-binary @$1.domain http://agent/libvirt/$2; }
    bare() { post $1 prepare; }
    hook() { ${hook}; }
    timed() { began=$EPOCHREALTIME; $1 $2 > /dev/null; echo $1 $began $EPOCHREALTIME; }
    ${isKnown ? `for vm in $(seq ${first} ${last}); do post $vm prepare; post $vm release; done > /dev/null` : ''}
    for vm in $(seq ${first} 2 ${last}); do
      if (( vm / 2 % 2 )); then timed bare $vm; timed hook $((vm + 1)); else timed hook $vm; timed bare $((vm + 1)); fi
    done`);
  const rows = output.split('\n').map((line) => line.split(' '));
  const median = (kind: string) =>
    spreadOf(rows.flatMap(([name, began, ended]) => (name === kind ? [(Number(ended) - Number(began)) * 1000] : [])))
      .median;
  return { curl: median('bare'), hook: median('hook') };
}
