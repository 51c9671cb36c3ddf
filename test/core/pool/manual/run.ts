import { Random, SEED } from '../../../faults/random.ts';
import { attempt, pass, unreserve } from './calls.ts';
import { Dice } from './dice.ts';
import { misjudgedFullness } from './fullness.ts';
import { randomNetworks } from './networks.ts';
import { Site, type Storage } from './site.ts';
import { AGENT, type Allocation, allocationsIn, copyOf, type Model, networkAround, type Reservation } from './state.ts';
import { BINDINGS, type Step, STEPS } from './steps.ts';

const STEPS_PER_SEED = 80;

/** The seeds from IPPOOL_SEED on. IPPOOL_RUNS replaces their usual number. */
export function seedsOf(usual: number): number[] {
  return Array.from({ length: Number(process.env.IPPOOL_RUNS ?? usual) }, (_, index) => SEED + index);
}

/**
 * Sends random requests to a new site, and compares each response, all allocations, and the networks that are called full with the model.
 *
 * @returns the rows of the manual's table that have yielded an address
 */
export async function runSeed(seed: number, storage: Storage): Promise<Set<string>> {
  const networks = randomNetworks(new Random(-seed));
  const model: Model = {
    networks: networks.map(({ network }) => network),
    now: 0,
    isCluster: storage.nodes > 1,
    usedRows: new Set(),
    anyOf: (allowed) => allowed[0],
  };
  const site = new Site(storage, seed);
  const dice = new Dice(seed, model);
  const log = networks.map(({ body }) => `POST networks ${JSON.stringify(body)}`);
  try {
    await site.start();
    for (const { body } of networks) await site.ask('POST networks', body);
    await site.ask(`PUT hosts/${AGENT}`, { bindings: BINDINGS });
    const restartAt = dice.below(STEPS_PER_SEED);
    for (let count = 0; count < STEPS_PER_SEED; count++) {
      if (count === restartAt || dice.below(2 * STEPS_PER_SEED) === 0) {
        log.push('restart');
        await site.restart();
      }
      pass(model, dice.oneIn(20, 25) ?? 1);
      await site.turnTo(model.now);
      readInputs(model, site);
      const misjudged = misjudgedFullness(model, await site.ask('GET summary'), site.refusingNetworks);
      if (misjudged) throw new Error(misjudged);
      const step = await dice.pick(STEPS)(dice, model, site);
      if (!step) continue;
      const { isOk, body } = await site.send(step);
      site.noteRefusals(step, body);
      const result = isOk ? (step.read?.(body) ?? []) : [step.codeOf?.(body) ?? body.code];
      log.push(
        `${model.now} s: ${step.route} ${JSON.stringify({ ...step.headers, ...step.body })} => ${result.join() || 'ok'}`,
      );
      const difference = follow(model, step, linesOf(result, site.stored.allocations));
      if (difference) throw new Error(`${difference}\nresponse: ${JSON.stringify(body)}`);
    }
    return model.usedRows;
  } catch (error) {
    const state = model.networks.map(
      ({ name, allocations, reservations, cooling, sticky }) =>
        `${name} before: ${JSON.stringify({ allocations, reservations, cooling, sticky })}`,
    );
    throw new Error([`Repeat with IPPOOL_SEED=${seed} IPPOOL_RUNS=1`, ...log, ...state].join('\n'), { cause: error });
  } finally {
    await site.close();
  }
}

/** Copies the facts that the model does not predict; see state.ts. */
function readInputs(model: Model, { stored }: Site): void {
  for (const allocation of allocationsIn(model)) {
    const { mac, host, position } = stored.allocations.find(({ ip }) => ip === allocation.ip) ?? {};
    Object.assign(allocation, { mac, host, position });
  }
  unreserve(model, ({ kind }) => kind !== 'user');
  for (const each of stored.reservations) {
    if (each.kind !== 'user') networkAround(model, each.ips[0]!).reservations.push(each as Reservation);
  }
}

/** Applies a step to the model, and tries each way to settle its open choices. Returns the difference if none leads to `actual`. */
function follow(model: Model, step: Step, actual: readonly string[]): string | undefined {
  let closest: string[] | undefined;
  const untried: string[][] = [[]];
  for (const given of untried) {
    const choices: string[] = [];
    const anyOf = ([first, ...others]: readonly string[]) => {
      if (first === undefined) return undefined;
      if (choices.length >= given.length) untried.push(...others.map((other) => [...choices, other]));
      choices.push(given[choices.length] ?? first);
      return choices.at(-1);
    };
    const trial = { ...model, networks: copyOf(model.networks), anyOf };
    const result = attempt(trial, () => step.predict(trial));
    const expected = linesOf(result, allocationsIn(trial));
    const difference = [
      ...expected.filter((line) => !actual.includes(line)).map((line) => `model:   ${line}`),
      ...actual.filter((line) => !expected.includes(line)).map((line) => `service: ${line}`),
    ];
    if (difference.length === 0) {
      model.networks = trial.networks;
      return undefined;
    }
    if (!closest || difference.length < closest.length) closest = difference;
  }
  return closest?.join('\n');
}

function linesOf(result: readonly string[], allocations: readonly Allocation[]): string[] {
  const lines = allocations.map(({ ip, vm_id, nic, missingSince }) => [ip, vm_id, nic, missingSince && 'missing']);
  return [['result', ...result], ...lines].map((words) => words.filter(Boolean).join(' '));
}
