import type { Command } from '../../command.ts';

export const setupUpgrade: Command = {
  words: 'setup upgrade',
  group: 'Service',
  help: 'Update the units and hooks of this host, and restart its service and agent',
  flags: [
    { name: 'dry-run', kind: 'switch', help: 'Print the steps, and change nothing' },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  examples: ['setup upgrade --dry-run', 'setup upgrade'],
  isLocal: true,
  run: async (context) => (await import('../../setup/run.ts')).runUpgrade(context),
};

/** The package runs this before it is removed. */
export const setupCheckRemoval: Command = {
  words: 'setup check-removal',
  group: 'Service',
  isHidden: true,
  help: 'Fail if other hosts use the service of this host',
  flags: [],
  isLocal: true,
  run: async (context) => (await import('../../setup/package.ts')).checkRemoval(context),
};

/** Until the package has completed an upgrade, systemd runs this before each start of the service. */
export const setupCopyData: Command = {
  words: 'setup copy-data',
  group: 'Service',
  isHidden: true,
  help: "Copy the stopped service's data, if this version will convert it",
  flags: [],
  isLocal: true,
  run: async (context) => (await import('../../setup/package.ts')).copyData(context),
};
