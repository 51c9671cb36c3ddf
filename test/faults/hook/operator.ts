// What an operator does who knows the guests, and has read only docs/operate/recovery.md and the hook's warnings.
import assert from 'node:assert/strict';
import type { Site, Vm } from './site.ts';

/** The remedies have failed if the warnings outlast this many of them. */
const MAX_REMEDIES = 40;

/** Lets each host offer its responses, while no new VM starts. */
export async function recover(site: Site, hosts: readonly string[]): Promise<void> {
  for (const host of hosts) await site.offer(host);
  for (const vm of site.running) if (vm.hasMoved) await site.start(vm);
}

/** Follows the remedies until no start warns. No two running guests may then share an address. */
export async function followWarnings(site: Site, count: (name: string) => void): Promise<void> {
  for (let round = 0; site.warnings.size + site.toRestart.size > 0; round++) {
    assert.ok(round < MAX_REMEDIES, 'the remedies do not end the warnings');
    const [outdated] = site.toRestart;
    const [host] = site.warnings.keys();
    if (outdated) {
      site.toRestart.delete(outdated);
      await restart(site, outdated);
      continue;
    }

    // An earlier remedy may have changed the situation, so the operator asks again.
    const onHost = (vm: Vm) => vm.host === host;
    await site.start(site.running.find(onHost) ?? site.stopped.find(onHost) ?? site.create(host));
    const warning = site.warnings.get(host)?.find((line) => line.includes('vm-hook.sh destroy'));
    if (warning) count(await follow(site, host, warning));
  }

  const addresses = site.running.map(({ ip }) => ip);
  assert.equal(new Set(addresses).size, addresses.length, 'two guests share an address after the remedies');
  site.warnedOf.clear();
}

/** Takes the first remedy of a warning whose condition is true, and returns its name. */
async function follow(site: Site, host: string, warning: string): Promise<string> {
  const [, id, ip] = /on that host, and run vm-hook\.sh destroy (\S+) ([\d.]*\d)/.exec(warning);
  const vm = site.find(id);
  if (vm.state === 'gone' || vm.host !== host) {
    assert.equal((await site.call(host, 'destroy', id, ip)).code, 0);
    return 'remedy: destroy';
  }

  const [, condition, released] = /\. If ([^,]*), run ippool release (\S+), and repeat the start/.exec(warning) ?? [];
  if (condition !== undefined && isTrue(site, condition, vm, ip)) {
    site.steps.push(`ippool release ${released}`);
    await site.service.client.allocations.release(released);
    await site.start(vm);
    return 'remedy: release';
  }

  assert.match(warning, /Otherwise, stop \S+, and start it|changes its address and ends this warning/);
  await restart(site, vm);
  return 'remedy: restart';
}

function isTrue(site: Site, condition: string, vm: Vm, ip: string): boolean {
  const uses = ({ state, ip: own }: Vm) =>
    own === ip && (site.mode === 'stop' ? state === 'running' : state !== 'gone');
  if (condition === `the guest uses ${ip}`) return uses(vm);

  const [, owner] = /^VM (\S+) no longer uses the address$/.exec(condition);
  return !uses(site.find(owner));
}

async function restart(site: Site, vm: Vm): Promise<void> {
  await site.stop(vm);
  await site.start(vm);
}
