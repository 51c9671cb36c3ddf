// `ippool status --check`, which is silent unless a person must act, so that cron can mail its output.
import { ATTENTION_SEVERITIES } from '../../client/attention.ts';
import { remedyText, type WithRemedy } from '../../base/remedy.ts';
import type { Context } from '../command.ts';
import { targetOf } from '../connect/target.ts';
import { checkUpkeep, UPKEEP_KINDS } from '../doctor/upkeep.ts';
import { EXIT_TRY_AGAIN } from '../exit.ts';
import { wrap } from '../help/wrap.ts';
import { printable } from '../output/printable.ts';
import { flagError } from '../parse/input.ts';
import { alarmsOf, readSite } from './site-state.ts';

interface Alarm extends WithRemedy {
  readonly kind: string;
  readonly severity: string;
  readonly problem: string;
}

/** A row names at most this many hosts. */
const MAX_NAMED = 10;

/** @throws Unreachable; ApiError if the token may not read the list. The problems of this machine are printed first. */
export async function checkStatus(context: Context): Promise<number> {
  const { input, env, client } = context;
  const ignored = input.list('ignore') ?? [];
  const kinds = [...Object.keys(ATTENTION_SEVERITIES), ...UPKEEP_KINDS];
  const unknown = ignored.find((kind) => !kinds.includes(kind));
  if (unknown !== undefined) throw flagError('ignore', `has no code ${unknown}; the codes are ${kinds.join(', ')}`);
  const service = await client();
  const alarms: Alarm[] = [];
  for (const { kind, level, about, what, remedy } of await checkUpkeep(service.server, env, ignored))
    if (level !== 'ok')
      alarms.push({ kind, severity: level === 'problem' ? 'error' : 'warning', problem: `${about}: ${what}`, remedy });
  try {
    const reading = await readSite(service, env, targetOf(input.flags, env).db === undefined);
    const { status, reason = status } = reading.health;
    if (status !== 'healthy') {
      alarms.unshift({
        kind: 'not_ready',
        severity: 'error',
        problem: `ippool is not ready: ${reason}`,
        command: 'ippool doctor',
      });
      return EXIT_TRY_AGAIN;
    }
    if (reading.refusal) throw reading.refusal;
    for (const { kind, severity, problem, remedy, command, count, subjects = [] } of alarmsOf(reading, ignored)) {
      const names = count === subjects.length && count <= MAX_NAMED ? ` (${subjects.join(', ')})` : '';
      alarms.push({
        kind,
        severity,
        problem: problem + names,
        remedy,
        command,
      });
    }
    return alarms.length === 0 ? 0 : 1;
  } finally {
    await print(context, alarms);
  }
}

async function print({ out }: Context, alarms: readonly Alarm[]): Promise<void> {
  if (out.isJson && alarms.length > 0) await out.json(alarms);
  for (const { kind, severity, problem, ...advice } of out.isJson ? [] : alarms)
    await out.line(
      `${wrap(printable(`${severity} ${kind}: ${problem}`), 2, out.columns)}\n  → ${printable(remedyText(advice) ?? 'ippool doctor')}`,
    );
}
