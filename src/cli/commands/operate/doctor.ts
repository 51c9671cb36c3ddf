import type { Command } from '../../command.ts';
import { serve } from './serve.ts';

export const doctor: Command = {
  words: 'doctor',
  group: 'Service',
  help: 'Find out what is wrong, or soon will be; exit code 1 if there is anything to do',
  flags: [
    { name: 'backups', kind: 'text', completes: 'folder', help: 'Folder with backups, whose age is checked, too' },
    { name: 'server', kind: 'text', help: 'URL or unix:PATH of the service (default: where serve would listen)' },
    { name: 'cacert', kind: 'text', completes: 'file', help: 'PEM file with the authority of an https service' },
    { name: 'token', kind: 'text', help: 'Token of an admin, for those that expire; other users may see it here' },
    { name: 'json', kind: 'switch', help: 'Print JSON, errors too' },
    ...serve.flags,
  ],
  examples: ['doctor --data /var/lib/ippool --backups /var/backups/ippool', 'doctor --json'],
  isLocal: true,
  run: async ({ input, out, env }) => {
    const [{ examine }, { printFindings }] = await Promise.all([
      import('../../doctor/examine.ts'),
      import('../../doctor/print.ts'),
    ]);
    const { json: _, ...flags } = input.flags;
    const findings = await examine(flags, env);
    const open = findings.filter(({ level }) => level === 'warning' || level === 'problem').length;
    if (out.isJson) await out.json({ healthy: open === 0, findings });
    else await printFindings(out, findings, open);
    return open === 0 ? 0 : 1;
  },
};
