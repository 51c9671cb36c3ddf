import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import { MemberCalls } from '../../../src/features/cluster/etcd-member/member-calls.ts';
import type { Etcd } from '../../support/programs/etcd.ts';
import type { EtcdMember } from '../../support/programs/etcd-member.ts';
import { eventually, until } from '../../support/until.ts';
import type { Options } from '../options.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';
import { Answers } from './responses.ts';
import { Callers } from './callers.ts';
import { startNodes, stopNodes } from './nodes.ts';

const CALLERS = 8;
/** Time of observation before a kill, and at least after it. */
const BEFORE_MS = 5_000;
const AFTER_MS = 8_000;
/** Allocations have recovered when the last one is not older than this. */
const FLOWING_MS = 200;
/** Width of a step of the time line. */
const STEP_MS = 250;

interface Kill {
  /** The longest time without an acknowledged allocation, milliseconds: after the kill, and as long before it. */
  readonly gapMs: number;
  readonly quietMs: number;
  readonly acknowledged: number;
  readonly failed: number;
  readonly duplicates: number;
  readonly moved: number;
  /** Acknowledged but missing at the end. */
  readonly lost: number;
  /** Allocations a second, in steps of {@link STEP_MS}, from BEFORE_MS before the kill. */
  readonly rates: readonly number[];
}

export interface Recovery {
  readonly beforeMs: number;
  readonly kills: readonly Kill[];
}

/** How long no allocation is acknowledged after kill -9 of the etcd leader, and whether an address was allocated twice. */
export async function measureRecovery(etcd: Etcd, options: Options, progress: Progress): Promise<Recovery> {
  const [beforeMs, afterMs] = options.quick ? [250, 500] : [BEFORE_MS, AFTER_MS];
  const servers = await startNodes(etcd, { prefix: '/recovery/', cidr: '10.0.0.0/9' });
  const urls = servers.map(({ url }) => url);
  const responses = new Answers();
  const kills: Kill[] = [];
  try {
    // The first round is the warm-up and does not count.
    for (let n = options.quick ? 1 : 0; n <= options.kills; n++) {
      progress(n === 0 ? 'leader killed: warming up' : `leader killed: ${n} of ${options.kills}`);
      const reported = { duplicates: responses.duplicates, moved: responses.moved };
      const callers = new Callers(urls, CALLERS, `kill-${n}`, responses);
      const began = performance.now();
      await delay(beforeMs);
      // Requests fail while an election is going on.
      const leader = await eventually(() => leaderOf(etcd));
      const killedAt = performance.now();
      await leader.kill('SIGKILL');
      await flowing(callers, afterMs);
      const endedAt = performance.now();
      await callers.stop();
      await leader.start();
      if (n === 0) continue;
      const { acknowledged, failed } = callers;
      kills.push({
        gapMs: longestGap(acknowledged, killedAt, endedAt),
        quietMs: longestGap(acknowledged, began, killedAt),
        acknowledged: acknowledged.length,
        failed,
        duplicates: responses.duplicates - reported.duplicates,
        moved: responses.moved - reported.moved,
        lost: responses.lostIn(await eventually(() => heldAt(urls[0] ?? ''))),
        rates: ratesOf(acknowledged, killedAt - beforeMs, killedAt + afterMs),
      });
    }
  } finally {
    await stopNodes(servers);
  }
  return { beforeMs, kills };
}

async function leaderOf({ members }: Etcd): Promise<EtcdMember> {
  for (const member of members) {
    const client = new EtcdClient({ endpoints: [member.url], now: () => Date.now(), timeoutMs: 5_000 });
    const { header, leader } = await new MemberCalls(client).status().finally(() => client.close());
    if (header.member_id === leader) return member;
  }
  throw new Error('etcd has no leader');
}

async function flowing({ acknowledged }: Callers, afterMs: number): Promise<void> {
  const isFlowing = () => performance.now() - (acknowledged.at(-1) ?? 0) < FLOWING_MS;
  await delay(afterMs);
  await until('allocations are acknowledged again', isFlowing, { everyMs: 10 });
}

/** Milliseconds; the beginning and the end count as acknowledgements. */
export function longestGap(acknowledged: readonly number[], begin: number, end: number): number {
  const inside = acknowledged.filter((time) => time > begin && time < end);
  const times = [begin, ...inside, end];
  return times.slice(1).reduce((longest, time, i) => Math.max(longest, time - (times[i] ?? time)), 0);
}

/** Allocations a second, in whole steps from `begin` on. */
export function ratesOf(acknowledged: readonly number[], begin: number, end: number): number[] {
  const counts = Array.from({ length: Math.floor((end - begin) / STEP_MS) }, () => 0);
  for (const time of acknowledged) {
    const step = Math.floor((time - begin) / STEP_MS);
    if (step >= 0 && step < counts.length) counts[step] = (counts[step] ?? 0) + 1;
  }
  return counts.map((count) => (count * 1000) / STEP_MS);
}

async function heldAt(url: string): Promise<{ ip: string; vm_id: string }[]> {
  const response = await fetch(`${url}/api/v1/ip/allocations`);
  if (!response.ok) throw new Error(`status ${response.status}: ${await response.text()}`);
  return (await response.json()) as { ip: string; vm_id: string }[];
}

/** The table of {@link measureRecovery}. */
export function recoveryTable({ beforeMs, kills }: Recovery): Table {
  const gap = spreadOf(kills.map(({ gapMs }) => gapMs));
  return {
    title: 'kill -9 of the leader of etcd, under load',
    head: ['kill', 'longest gap, ms', 'before it, ms', 'acknowledged', 'attempts again', 'duplicates', 'moved', 'lost'],
    rows: kills.map(({ gapMs, quietMs, acknowledged, failed, duplicates, moved, lost }, n) => [
      String(n + 1),
      ...[gapMs, quietMs, acknowledged, failed, duplicates, moved, lost].map((figure) => formatNumber(figure, 0)),
    ]),
    notes: [
      `Longest time in which no allocation was acknowledged: ${formatSpread(gap, 0)} ms after a kill; before it, the same in ${beforeMs / 1000} s without a fault. Three members, three nodes, ${CALLERS} callers a node, who ask again for the same VM until they have an address.`,
      'Duplicates: answers with an address that another VM had been told. Moved: answers with another address than the VM had been told. Lost: acknowledged, but not held at the end.',
    ],
  };
}
