import { plural } from '../../../base/plural.ts';
import type { Command } from '../../command.ts';
import { flagError } from '../../parse/input.ts';

const EXIT_DAMAGED = 65;

export const journalVerify: Command = {
  words: 'journal verify',
  group: 'Data folder',
  operand: '<folder>',
  operandCompletes: 'folder',
  help: 'Check a data folder for damage',
  flags: [],
  examples: ['journal verify ippool-data'],
  isLocal: true,
  run: async ({ input: { operand: dir = '' }, out }) => {
    const { offline } = await import('../../../server/wiring/offline.ts');
    const { findings, files, records, counts } = await offline.verify(dir);
    for (const { file, offset, rule, what, damage } of findings) {
      await out.line(`${damage ? 'DAMAGE' : 'note  '}  ${file} at byte ${offset}  [${rule}]  ${what}`);
    }
    const damages = findings.filter(({ damage }) => damage).length;
    const verdict = damages === 0 ? 'sound' : plural(damages, 'broken rule');
    const amounts = [
      plural(files, 'file'),
      plural(records, 'record'),
      plural(counts.get('allocations') ?? 0, 'allocation'),
    ];
    await out.line(`${dir}: ${verdict}; ${amounts.join(', ')}`);
    return damages === 0 ? 0 : EXIT_DAMAGED;
  },
};

export const journalRepair: Command = {
  words: 'journal repair',
  group: 'Data folder',
  operand: '<folder>',
  operandCompletes: 'folder',
  help: 'Repair a damaged data folder, so that a server can start from it',
  flags: [
    { name: 'accept-loss', kind: 'switch', help: 'Repair even if changes are lost; every readable record is kept' },
  ],
  examples: ['journal repair ippool-data'],
  isLocal: true,
  run: async ({ input, out }) => {
    const { operand: dir = '' } = input;
    const { offline } = await import('../../../server/wiring/offline.ts');
    const { done, lost, notes } = await offline.repair(dir, input.on('accept-loss'), Date.now());
    for (const line of lost) await out.line(`LOST  ${line}`);
    for (const line of notes) await out.line(`note  ${line}`);
    for (const line of done) await out.line(`done  ${line}`);
    if (done.length === 0) await out.line(`${dir}: nothing to repair`);
    if (lost.length > 0) {
      await out.line('Networks with agents allocate nothing until their agents have registered their VMs again.');
      await out.line('Before the start, compare the allocations with the VMs that run: ippool journal export');
    }
    return 0;
  },
};

export const journalSetTime: Command = {
  words: 'journal set-time',
  group: 'Data folder',
  operand: '<folder>',
  operandCompletes: 'folder',
  help: 'Reset future timestamps after the clock was set too far ahead',
  flags: [
    { name: 'to', kind: 'text', help: 'The correct time, in RFC 3339 (default: the clock of this machine)' },
    { name: 'dry-run', kind: 'switch', help: 'Only show what would change' },
  ],
  examples: ['journal set-time ippool-data --dry-run', 'journal set-time ippool-data'],
  isLocal: true,
  run: async ({ input, out }) => {
    const { operand: dir = '' } = input;
    const { offline, FIRST_SET } = await import('../../../server/wiring/offline.ts');

    const now = Date.now();
    const time = Date.parse(input.time('to', 'past') ?? new Date(now).toISOString());
    if (time < FIRST_SET) {
      throw flagError('to', 'must give the correct time, because the clock of this machine is not set');
    }
    if (time > now && now >= FIRST_SET) {
      throw flagError('to', 'must not be in the future: set the clock of this machine');
    }

    const text = new Date(time).toISOString();
    const isDry = input.on('dry-run');
    const { counts, isAny, backup } = isDry
      ? { ...(await offline.later(dir, time)), backup: undefined }
      : await offline.setTime(dir, time);
    if (!isAny) {
      await out.line(`${dir}: nothing is later than ${text}`);
      return 0;
    }

    for (const [kind, count] of counts) await out.line(`${String(count).padStart(8)} ${kind} later than ${text}`);
    if (backup === undefined) await out.line('Nothing was changed. Without --dry-run, they begin at that time.');
    else await out.line(`done  they begin at that time; the files from before are in ${backup}`);
    return 0;
  },
};

export const journalExport: Command = {
  words: 'journal export',
  group: 'Data folder',
  operand: '<folder>',
  operandCompletes: 'folder',
  help: 'Export a data folder, as export does for a running service',
  flags: [],
  examples: ['journal export ippool-data > ippool.json'],
  isLocal: true,
  run: async ({ input: { operand: dir = '' }, out }) => {
    const { offline } = await import('../../../server/wiring/offline.ts');
    // Write the export in pieces, because a large state does not fit into one string.
    for (const text of await offline.export(dir, Date.now())) await out.write(text);
    return 0;
  },
};
