import { setMaxListeners } from 'node:events';
import { Patches } from '../workload/patches.ts';
import { Checks } from './checks.ts';
import { Traffic } from './filter/traffic.ts';
import { heal } from './healing.ts';
import { timeoutSignal } from './service/link.ts';
import type { Routes } from './service/routes.ts';
import { Site } from './site.ts';
import { Stage, START as START_TIME } from './stage.ts';
import { FAULTS } from './steps/faults.ts';
import { fencedMix } from './steps/fenced.ts';
import { drawMix } from './steps/mix.ts';
import { perform, type Step } from './steps/step.ts';
import { resume, START } from './steps/users.ts';

/** How often the guests act; milliseconds. */
const TICK_MS = 500;
/** Longer than the grace period of missing domains, and than a lease of one hour; milliseconds. */
const LONG_PAUSES_MS = [660_000, 660_000, 660_000, 4_000_000];
/** Far longer than any seed takes; milliseconds. */
const LIMIT_MS = 10_000_000;

/** What happens in a seed. */
export type Play = (stage: Stage, routes: Routes) => Promise<void>;

/** Runs one seed. Seeds cannot run at the same time, because each takes over the timers of the process. */
export async function runSeed(seed: number, routes: Routes, play: Play = playLibvirt): Promise<Stage> {
  const stage = new Stage(seed);
  const patches = new Patches();
  const onRejection = (error: Error) => stage.fail('crash', `Unhandled rejection: ${error.stack}`);
  patches.add(Date, 'now', () => () => START_TIME + Math.floor(stage.time.now));
  patches.add(AbortSignal, 'timeout', () => timeoutSignal);
  // Node keeps such a signal until it is aborted, which that of a crashed agent never is.
  patches.add(AbortSignal, 'any', () => anyOf);
  process.on('unhandledRejection', onRejection);
  try {
    await stage.time.run(async () => {
      let isOver = false;
      stage.spawn(play(stage, routes).then(() => (isOver = true)));
      // It ends between two whole milliseconds; see Service.crash.
      await stage.time.pass(0.25);
      while (!isOver && !stage.failure) {
        await stage.time.pass(TICK_MS);
        if (stage.time.now > LIMIT_MS) stage.fail('stuck', 'A step has never ended');
      }
    });
  } finally {
    process.off('unhandledRejection', onRejection);
    patches.restore();
  }
  return stage;
}

function anyOf(signals: readonly AbortSignal[]): AbortSignal {
  const any = new AbortController();
  // The signal that stops an agent gets a listener for each of its connections.
  setMaxListeners(0, ...signals);
  for (const signal of signals) {
    if (signal.aborted) any.abort(signal.reason);
    else signal.addEventListener('abort', () => any.abort(signal.reason));
  }
  return any.signal;
}

export function playFiltered(stage: Stage, routes: Routes): Promise<void> {
  stage.hasFilter = true;
  return playLibvirt(stage, routes);
}

export function playFenced(stage: Stage, routes: Routes): Promise<void> {
  return playLibvirt(stage, routes, fencedMix);
}

/** @param prepare returns the only steps of the seed */
async function playLibvirt(stage: Stage, routes: Routes, prepare?: (site: Site) => Promise<Step[]>): Promise<void> {
  const site = new Site(stage, routes);
  const { service, profile } = site;
  const checks = new Checks(site);
  await stage.wait(1);
  await site.open();
  service.onCommit = () => checks.run();
  stage.spawn(runGuests(site, checks));
  if (stage.hasFilter) stage.spawn(new Traffic(site).run());
  const mix = prepare ? await prepare(site) : drawMix(stage);
  const opening = prepare ? mix : [START];
  const longPauseAt = stage.chance(0.01) ? stage.random.below(profile.steps) : undefined;
  for (let index = 0; index < profile.steps; index++) {
    if (!probe(site, checks)) takeStep(site, index < profile.vms.length - 1 ? opening : mix);
    await stage.wait(stage.between(1, stage.random.pick([30, 300, 1500, 1500, 5000])));
    while (stage.isPaused) await stage.wait(TICK_MS);
    if (index === longPauseAt) await pauseLong(site);
    checks.run();
    service.checkReplay();
  }
  await heal(site);
  await stage.wait(TICK_MS);
  service.checkReplay();
}

export async function runGuests(site: Site, checks: Checks): Promise<void> {
  for (;;) {
    await site.stage.wait(TICK_MS);
    // A guest that has just resumed must be seen before a NAK can take its address.
    checks.run();
    for (const { guest, machine } of site.guests) guest.run(TICK_MS, machine, site.machines, site.profile.leaseMs);
    checks.run();
  }
}

function takeStep(site: Site, mix: readonly Step[]): void {
  const { stage } = site;
  const total = mix.reduce((sum, { weight }) => sum + weight, 0);
  for (let attempt = 0; attempt < 20; attempt++) {
    let left = stage.random.next() * total;
    const { name, draw } = mix.find(({ weight }) => (left -= weight) < 0) ?? START;
    const action = draw(site);
    if (action) {
      return stage.spawn(perform(site, FAULTS.some((each) => each.name === name) ? 'fault' : 'step', name, action));
    }
  }
}

/** Often tries to resume an image whose address has gone to another owner. @returns whether it does */
function probe(site: Site, checks: Checks): boolean {
  const outdated = site.stage.any(checks.outdatedImages());
  const action = outdated && site.stage.chance(0.3) ? resume(site, outdated, outdated.image) : undefined;
  if (action) site.stage.spawn(perform(site, 'step', 'resume an outdated image', action));
  return action !== undefined;
}

/** Nothing is repaired during it. */
async function pauseLong(site: Site): Promise<void> {
  const { stage } = site;
  const ms = stage.random.pick(LONG_PAUSES_MS);
  stage.repairs.suspendedUntil = stage.time.now + ms;
  await perform(site, 'fault', 'long pause', { text: `of ${ms / 1000} s`, run: () => stage.wait(ms) });
}
