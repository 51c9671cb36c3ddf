import type { Command } from '../../command.ts';
import { serve } from './serve.ts';

export const doctor: Command = {
  words: 'doctor',
  group: 'Service',
  help: 'Diagnose this host, its service, and its hypervisor; exit code 1 if action is needed',
  flags: [
    { name: 'backups', kind: 'text', completes: 'folder', help: 'Also check the age of the backups in this folder' },
    {
      name: 'settings',
      kind: 'text',
      completes: 'file',
      help: "File with the service's variables (default under systemd: /etc/default/ippool)",
    },
    {
      name: 'server',
      kind: 'text',
      help: 'URL or unix:PATH of the service (default: the one on this machine, or your login)',
    },
    { name: 'cacert', kind: 'text', completes: 'file', help: 'PEM file with the CA certificate of an HTTPS service' },
    { name: 'token', kind: 'text', help: 'Admin token, to check for expiring tokens; prefer IPPOOL_TOKEN' },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
    ...serve.flags,
  ],
  flagGroups: {
    Service: ['network', 'gateway', 'port', 'host', 'memory'],
    ...serve.flagGroups,
    Connection: ['server', 'cacert', 'token'],
  },
  examples: ['doctor', 'doctor --data /var/lib/ippool --backups /var/backups/ippool', 'doctor --json'],
  isLocal: true,
  run: async ({ input, out, env }) => {
    const [{ examine }, { printDiagnoses }] = await Promise.all([
      import('../../doctor/examine.ts'),
      import('../../doctor/print.ts'),
    ]);
    const { json: _, ...flags } = input.flags;
    const findings = await examine(flags, env);
    const open = findings.filter(({ level }) => level === 'warning' || level === 'problem').length;
    if (out.isJson) await out.json({ healthy: open === 0, findings });
    else await printDiagnoses(out, findings, open);
    return open === 0 ? 0 : 1;
  },
};
