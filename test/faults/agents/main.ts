import { parseArgs } from 'node:util';
import { playProxmox } from './proxmox/play.ts';
import { summaryOf } from './refusals/summary.ts';
import { playFenced, playFiltered } from './run.ts';
import { runRange } from './suite.ts';

const USAGE = `Usage: node --import tsx test/faults/agents/main.ts [--seeds A-B] [--fenced | --filter | --proxmox] [--trace | --quiet]

  --seeds    one seed or a range; default: 1-100
  --fenced   let a cluster manager run the VMs, in a fenced group
  --filter   enforce the port filter, and let static guests keep an address on their disks
  --proxmox  play a Proxmox cluster instead of libvirt hosts
  --trace    print every step, hook, request, and stored event
  --quiet    print one line for a seed that fails, instead of a short trace`;

const { first, last, play, trace } = parseCommandLine();
const began = process.cpuUsage();
const { failures, counts } = await runRange({ first, last, play, trace, print: console.log });
const { user, system } = process.cpuUsage(began);
const seeds = last - first + 1;
if (seeds > 1) {
  for (const what of [...counts.keys()].sort()) console.log(`${String(counts.get(what)).padStart(9)} ${what}`);
}
if (play !== playProxmox) for (const line of summaryOf(counts)) console.log(line);
for (const [kind, failed] of failures) console.log(`${failed.length} failed with "${kind}": ${failed.join(' ')}`);
const passed = seeds - [...failures.values()].flat().length;
console.log(`${passed} of ${seeds} seeds passed, with ${Math.round((user + system) / 1000 / seeds)} ms of CPU each`);
process.exitCode = failures.size > 0 ? 1 : 0;

function parseCommandLine() {
  try {
    const flag = { type: 'boolean' } as const;
    const { values } = parseArgs({
      options: {
        seeds: { type: 'string', default: '1-100' },
        fenced: flag,
        filter: flag,
        proxmox: flag,
        trace: flag,
        quiet: flag,
      },
    });
    const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(values.seeds) ?? [];
    if (!(Number(first) <= Number(last))) throw new Error(`"${values.seeds}" is not a seed or an ascending range`);
    const trace = values.trace ? 'full' : values.quiet ? 'none' : 'short';
    const play = values.proxmox ? playProxmox : values.fenced ? playFenced : values.filter ? playFiltered : undefined;
    return { first: Number(first), last: Number(last), play, trace } as const;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}
