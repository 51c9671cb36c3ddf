// Compares this build with the previous release on three nodes that run their own members without certificates: the rate of allocations,
// and the pause after kill -9 of the leader's node. The members need an address outside loopback, so run this as root:
//
//     npm run build && unshare --net node --import tsx test/bench/cluster/own-members.ts [ROUNDS]
import { execFileSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { REAL_LIMITS_ENV } from '../../support/limit.ts';
import { OwnMembers } from '../../support/programs/own-members.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { MAIN } from '../../support/server.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import { Callers } from './callers.ts';
import { longestGap } from './recovery.ts';
import { Answers } from './responses.ts';

const HOST = '10.9.0.1';
const IDS = [1, 2, 3];
const CALLERS = 8;
const WARM_UP_MS = 3000;
const MEASURE_MS = 8000;
const FLAGS = ['--network', '10.128.0.0/9'];

interface Round {
  readonly rate: number;
  readonly gapMs: number;
}

async function measure(main: string): Promise<Round> {
  const nodes = new OwnMembers(FLAGS, REAL_LIMITS_ENV);
  for (const id of IDS) nodes.addresses.set(id, `${HOST}:500${id}`);
  try {
    for (const id of IDS) await nodes.configure(id);
    await Promise.all(IDS.map((id) => nodes.start(id, FLAGS, { command: [process.execPath, main, 'serve'] })));

    const urls = IDS.map((id) => nodes.node(id).url);
    const callers = new Callers(urls, CALLERS, 'vm', new Answers());
    await delay(WARM_UP_MS);
    const earlier = callers.acknowledged.length;
    await delay(MEASURE_MS);
    const rate = ((callers.acknowledged.length - earlier) * 1000) / MEASURE_MS;

    const leader = Number((await nodes.status(1)).leader_id);
    const killedAt = performance.now();
    await nodes.kill(leader);
    await delay(MEASURE_MS);
    const gapMs = longestGap(callers.acknowledged, killedAt, performance.now());
    await callers.stop();
    return { rate, gapMs };
  } finally {
    await nodes.remove();
  }
}

const ip = (words: string) => execFileSync('ip', words.split(' '), { encoding: 'utf8' });
if (ip('-oneline link show up') !== '') throw new Error('Run this in a new network namespace, with unshare --net');
ip('link set lo up');
ip(`address add ${HOST}/32 dev lo`);

const builds = [
  { name: 'previous release', main: previousRelease('dist/main.js'), rounds: [] as Round[] },
  { name: 'this build', main: MAIN, rounds: [] as Round[] },
];
for (let round = 0; round < Number(process.argv[2] ?? 5); round++) {
  for (const { main, rounds } of builds) rounds.push(await measure(main));
}
for (const { name, rounds } of builds) {
  const spread = (figure: keyof Round) => formatSpread(spreadOf(rounds.map((round) => round[figure])), 0);
  console.log(`${name}: ${spread('rate')} allocations a second; longest pause after the kill ${spread('gapMs')} ms`);
}
