// What a check declares, and how `doctor` and `status --check` run a list of checks.
import type { AttentionKind } from '../../client/attention.ts';
import { sleep } from '../../base/timing/retry.ts';
import { type Diagnosis, type DoctorOnly, warning } from './diagnosis.ts';

/** The codes for `--ignore` that only the checks of `doctor` have. The other codes are those of the service. */
export const MACHINE_CODES = [
  'disk_space',
  'certificate',
  'backup',
  'node',
  'service',
  'agent',
  'hooks',
  'libvirt_network',
  'firewall',
  'gateway',
  'resolver',
  'token_expiry',
] as const;

type Run = () => readonly Diagnosis[] | Promise<readonly Diagnosis[]>;

export interface AlarmingCheck {
  readonly run: Run;
  /** The code under which `status --check` reports the warnings and problems. */
  readonly code: (typeof MACHINE_CODES)[number] | AttentionKind;
  /** A further code for `--ignore`, which switches off this check but not the others with its `code`. */
  readonly ownCode?: (typeof MACHINE_CODES)[number];
  /** Replaces `run` in `status --check`, if a part of `run` must stay out. */
  readonly unattended?: Run;
  /** `status --check` reports a fault only if it is still there after this time. */
  readonly graceMs?: number;
  /** Returns a sentence that `status --check` adds to each fault, or an empty text. */
  readonly effect?: () => string;
  /** Whether `status --check` warns if this check cannot tell. By default, it stays silent. */
  readonly mustTell?: true;
}

/** Each check either has a code, or says why `status --check` leaves it out. */
type Check = AlarmingCheck | { readonly run: Run; readonly doctorOnly: DoctorOnly };

/** Checks by name, with causes before their symptoms. They share what they read, so each round needs a new list. */
export type CheckList = Readonly<Record<string, Check>>;

export type MachineFault = Diagnosis & Pick<AlarmingCheck, 'code'>;

/** The grace for a program that may be restarting. */
export const RESTART_MS = 10_000;
/** The grace for a device on the LAN, which may be rebooting, or have a new MAC that this host has yet to learn. */
export const REBOOT_MS = 60_000;
/** The pause between two rounds. As a grace, it means that a fault must show twice. */
export const RECHECK_MS = 1000;

/** Returns a function that calls `read` only once, and only when needed. */
export function lazily<T>(read: () => T): () => T {
  let result: { readonly value: T } | undefined;
  return () => (result ??= { value: read() }).value;
}

/** Runs all checks, for `doctor`. Those that wait for answers from the network run beside the others, which run one at a time. */
export async function runChecks(checks: CheckList): Promise<Diagnosis[]> {
  const results: Promise<readonly Diagnosis[]>[] = [];
  let queue: Promise<unknown> = Promise.resolve();
  for (const check of Object.values(checks)) {
    const waits = 'doctorOnly' in check && (check.doctorOnly === 'slow' || check.doctorOnly === 'broadcasts');
    const result = (waits ? Promise.resolve() : queue).then(check.run);
    if (!waits) queue = result;
    results.push(result);
  }
  return (await Promise.all(results)).flat().map(({ doctorOnly: _, ...finding }) => finding);
}

/** Runs the checks that have a code, for `status --check`. A problem hides what later checks find under the same code. */
export async function findFaults(list: () => Promise<CheckList>, ignored: readonly string[]): Promise<MachineFault[]> {
  const first = await list();
  const results = await Promise.all(
    Object.entries(first).map(async ([name, check]) => {
      if (!('code' in check) || ignored.some((code) => code === check.code || code === check.ownCode)) return [];
      let faults = await faultsOf(check);
      const end = Date.now() + (check.graceMs ?? 0);
      while (faults.length > 0 && Date.now() < end) {
        await sleep(RECHECK_MS);
        const again = (await list())[name];
        faults = again && 'code' in again ? await faultsOf(again) : [];
      }
      return faults;
    }),
  );
  const causes: MachineFault[] = [];
  for (const faults of results) {
    // Settings that cannot be read stop several checks with the same text.
    const isExplained = ({ code, what }: MachineFault) =>
      causes.some((cause) => cause.what === what || (cause.code === code && cause.level === 'problem'));
    causes.push(...faults.filter((fault) => !isExplained(fault)));
  }
  return causes;
}

async function faultsOf({ code, run, unattended = run, effect, mustTell }: AlarmingCheck): Promise<MachineFault[]> {
  try {
    return (await unattended())
      .filter(({ level, doctorOnly }) => level !== 'ok' && !doctorOnly && (level !== 'unknown' || mustTell))
      .map((finding) => ({ ...finding, what: finding.what + (effect?.() ?? ''), code }));
  } catch (error) {
    return mustTell ? [{ ...warning('Not checked', (error as Error).message, 'run ippool doctor as root'), code }] : [];
  }
}
