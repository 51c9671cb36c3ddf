import { ticketIn } from '../../../../src/base/linux/libvirt/ticket.ts';
import type { Stage } from '../stage.ts';
import { type Domain, domainXml } from './domain.ts';
import { type Daemon, job } from './libvirt.ts';
import { define, occupy, prepare, undefineSilently } from './lifecycle.ts';

export interface End {
  readonly daemon: Daemon;
  readonly domain: Domain;
}

export interface Migration {
  readonly source: End;
  readonly target: End;
  readonly isPersistent: boolean;
  readonly undefinesSource: boolean;
}

export const PHASES = ['before prepare', 'after prepare', 'while copying', 'at the switchover'] as const;

/** A live migration. A crash of either libvirtd before the switchover aborts it. @returns its outcome */
export async function migrate(stage: Stage, migration: Migration, failsAt?: (typeof PHASES)[number]): Promise<string> {
  const { source, target, isPersistent, undefinesSource } = migration;
  const qemu = source.domain.qemu!;
  const { nics, guest } = qemu;
  const xml = await target.daemon.hook(target.domain, 'migrate', domainXml(source.domain.vm, nics, qemu.ticket));
  target.domain.announcedAt = stage.time.now;
  await target.daemon.work(stage.chance(0.01) ? 40_000 : 200);
  if (failsAt === 'before prepare') return `failed ${failsAt}`;
  target.domain.announcedAt = -Infinity;
  await prepare(target.daemon, target.domain, { phase: 'incoming', nics, ticket: ticketIn(xml) });
  target.daemon.started(target.domain);
  target.daemon.emit(target.domain, 'Started', 'Migrated');
  for (const phase of PHASES.slice(1)) {
    await target.daemon.work(phase === 'while copying' ? 6000 : 50);
    if (phase !== failsAt && source.daemon.isAlive) continue;
    if (phase === 'at the switchover') {
      source.daemon.emit(source.domain, 'Suspended', 'Migrated');
      source.daemon.emit(source.domain, 'Resumed', 'Migrated');
    }
    await target.daemon.stop(target.domain, 'unknown', 'Failed');
    return `failed ${phase}`;
  }

  source.daemon.emit(source.domain, 'Suspended', 'Migrated');
  Object.assign(qemu, { phase: 'departed', guest: undefined, hasMigrated: true });
  occupy(target.domain, guest!);
  if (isPersistent) define(target.daemon, target.domain, source.domain.persistent ?? nics);
  target.daemon.emit(target.domain, guest!.isPaused ? 'Suspended' : 'Resumed', 'Migrated');
  stage.note('step', `the guest of ${source.domain.vm.name} switches over`);
  const outcome = await job([], async () => {
    await source.daemon.work(500);
    await source.daemon.stop(source.domain, 'migrated', 'Migrated');
    return undefinesSource && source.domain.persistent ? undefineSilently(source.domain) : 'done';
  });
  return outcome === 'done' ? outcome : 'done, but interrupted on the source';
}

/** Copies only the definition. */
export async function migrateOffline({ source, target, undefinesSource }: Migration): Promise<string> {
  const nics = source.domain.persistent!;
  await target.daemon.hook(target.domain, 'migrate', domainXml(source.domain.vm, nics));
  target.domain.announcedAt = target.daemon.now;
  await target.daemon.work(100);
  define(target.daemon, target.domain, nics);
  await source.daemon.work(100);
  return undefinesSource ? undefineSilently(source.domain) : 'done';
}
