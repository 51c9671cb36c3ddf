import { PoolError } from '../../../base/errors.ts';
import type { Command } from '../../command.ts';

const PATH = '/etc/systemd/system/ippool.service';
/** The program that the unit starts. */
const PROGRAM = '/usr/local/bin/ippool';

const STEPS = `
Steps, as root:

  1. ippool install --systemd > ${PATH}
  2. Write settings to /etc/default/ippool, one per line, such as IPPOOL_NETWORK=10.1.0.0/16
  3. systemctl daemon-reload
  4. systemctl enable --now ippool
  5. ippool doctor --data /var/lib/ippool

The unit starts ${PROGRAM}, with node in /usr/local/bin or /usr/bin. The data is stored in /var/lib/ippool.
docs/operate/production.md continues with TLS, tokens, and backups.
`;

const PACKAGED = `
The package has installed this unit already. docs/operate/production.md shows how to start it.
`;

export const install: Command = {
  words: 'install',
  group: 'Service',
  help: 'Print the systemd unit and the steps to install it',
  flags: [{ name: 'systemd', kind: 'switch', help: 'Print the systemd unit (required)' }],
  examples: ['install --systemd', `install --systemd > ${PATH}`],
  isLocal: true,
  run: async ({ input, out }) => {
    if (!input.on('systemd')) {
      throw new PoolError('usage', 'Specify the service manager: ippool install --systemd', { field: '--systemd' });
    }
    const { default: unit } = await import('../../../../config/ippool.service');
    const { isPackaged, withPackagePaths } = await import('../../setup/installation.ts');
    await out.write(isPackaged() ? withPackagePaths(unit) : unit);
    out.stderr.write(isPackaged() ? PACKAGED : STEPS); // stdout is redirected to the unit file
    return 0;
  },
};
