// Takes the measurements of suite.ts, which runs this program in network, mount, and PID namespaces of its own.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { Site, type Size } from './site.ts';
import { storm } from './storm.ts';
import type { Costs, Plan, Result } from './suite.ts';

const plan = JSON.parse(process.argv[2] ?? '') as Plan;
assert.deepEqual(networkInterfaces(), {}, 'This needs a network namespace of its own. Run: npm run bench -- dnsmasq');
execFileSync('sh', ['-ec', 'ip link set lo up; mount -t tmpfs none /run']);

let sites = 0;
async function start(size: Size, flags: string) {
  const costs: Costs = { start: [], removal: [], elsewhere: [] };
  return { site: await Site.start(++sites, size, flags), costs };
}

const setups: Result['setups'] = [];
for (const [name, flags] of Object.entries(plan.flags)) {
  const few = await start(plan.few, flags);
  const many = await start(plan.many, flags);
  const crowded = await start(plan.crowded, flags);
  for (let round = 0; round < plan.rounds; round++) {
    for (const { site, costs } of round % 2 === 0 ? [few, many, crowded] : [many, few, crowded]) {
      // At a first start, the agent may learn the name before the MAC, which is the more expensive order.
      const named = await site.costOf(() => site.add());
      costs.elsewhere.push(named);
      costs.start.push(named + (await site.costOf(() => site.addMac())));
      costs.removal.push(await site.costOf(() => site.remove()));
    }
  }
  const { site } = crowded;
  const storms = {
    consecutive: await storm(site, plan.stormVms, () => site.append()),
    scattered: await storm(site, plan.stormVms, () => site.add()),
  };
  setups.push({ name, few: few.costs, many: many.costs, crowded: crowded.costs, storms });
}
process.stdout.write(JSON.stringify({ plan, setups } satisfies Result), () => process.exit());
