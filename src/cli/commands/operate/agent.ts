import { once } from 'node:events';
import { resolve } from 'node:path';
import type { AgentSettings } from '../../../features/hypervisors/agent/settings.ts';
import type { Device } from '../../../api/schemas/sightings.ts';
import { setIn } from '../../../config/environment.ts';
import { PoolError } from '../../../base/errors.ts';
import { type Command, type Context, SERVERS_FLAG } from '../../command.ts';
import type { ListLayout } from '../../output/table.ts';
import { stopProcess, unblockStderr } from '../../process/stop.ts';
import { defined } from '../../parse/input.ts';

export const agent: Command = {
  words: 'agent',
  group: 'Service',
  help: 'Run on a hypervisor, and keep its dnsmasq up to date with the allocations',
  flags: [
    {
      name: 'config',
      short: 'c',
      kind: 'text',
      completes: 'file',
      help: 'JSON file with settings (default without --dnsmasq: /etc/ippool/agent.json)',
    },
    SERVERS_FLAG,
    {
      name: 'dnsmasq',
      kind: 'text',
      completes: 'folder',
      help: 'Folder for the files of dnsmasq, instead of a settings file',
    },
    {
      name: 'network',
      short: 'n',
      kind: 'list',
      help: 'With --dnsmasq: the networks to serve (default: those that enforce unique MACs)',
    },
    { name: 'vrf', kind: 'text', help: 'With --dnsmasq: the VRF of these networks' },
    { name: 'host', kind: 'text', help: 'Name of this host in ippool (default: its host name)' },
    { name: 'token-file', kind: 'text', completes: 'file', help: 'File with the API token (or set IPPOOL_TOKEN)' },
    { name: 'cacert', kind: 'text', completes: 'file', help: 'PEM file with the CA certificate of an HTTPS service' },
    {
      name: 'state',
      kind: 'text',
      completes: 'folder',
      help: 'Folder for the cache (default: /var/lib/ippool-agent, or state in the --dnsmasq folder)',
    },
  ],
  flagGroups: { 'Without a settings file': ['dnsmasq', 'network', 'vrf'] },
  examples: [
    'agent',
    'agent --server http://10.0.0.5:8080 --dnsmasq /var/lib/ippool-dnsmasq',
    'agent --server http://10.0.0.1:8080,http://10.0.0.2:8080,http://10.0.0.3:8080',
  ],
  isLocal: true,
  run: async (context) => {
    const { env } = context;
    const [settings, { startAgent }] = await Promise.all([
      settingsOf(context),
      import('../../../server/wiring/agent.ts'),
    ]);
    // SIGUSR1 would open the inspector of Node.js, through which any local user could run code.
    for (const signal of ['SIGHUP', 'SIGUSR1']) process.on(signal, () => undefined);
    unblockStderr();
    const running = await startAgent(settings, {
      token: settings.token_file === undefined ? setIn(env, 'IPPOOL_TOKEN') : undefined,
      notifySocket: setIn(env, 'NOTIFY_SOCKET'),
      journalStream: setIn(env, 'JOURNAL_STREAM'),
      PATH: env.PATH,
    });
    // Listen for signals before saying that the agent is ready. Otherwise, an immediate SIGTERM would kill it.
    // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- `process` is an EventEmitter, whatever its type says
    const signalled = Promise.race(['SIGINT', 'SIGTERM'].map((signal) => once(process, signal)));
    await running.announce();
    await signalled;
    await stopProcess(() => running.stop(), context.printError);
    return 0;
  },
};

const DEVICES: ListLayout<Device> = {
  none: 'No device has answered.',
  nameOf: ({ ip }) => ip,
  columns: [
    { name: 'ip', head: 'Address', rank: 1, cell: ({ ip }) => ip },
    { name: 'mac', head: 'MAC', rank: 2, cell: ({ mac }) => mac },
    { name: 'vrf', head: 'VRF', rank: 3, cell: ({ vrf }) => vrf },
  ],
};

export const sweep: Command = {
  words: 'sweep',
  group: 'Service',
  operand: '[cidr]...',
  help: "Probe this hypervisor's IPv4 networks for devices; for leaks, see reconcile",
  flags: [
    {
      name: 'config',
      short: 'c',
      kind: 'text',
      completes: 'file',
      help: "The agent's settings (default: /etc/ippool/agent.json)",
    },
  ],
  examples: ['sweep', 'sweep 10.20.0.0/24'],
  isLocal: true,
  run: async (context) => {
    const { input, env, out } = context;
    const [settings, { clientOf }, { sweepServed }] = await Promise.all([
      settingsOf(context),
      import('../../../features/hypervisors/agent/connect.ts'),
      import('../../../features/hypervisors/agent/wire/host-sweep.ts'),
    ]);
    const client = clientOf(settings, settings.token_file === undefined ? setIn(env, 'IPPOOL_TOKEN') : undefined);
    await out.list(await sweepServed(client, settings, input.operands), DEVICES);
    if (!settings.bindings.some(({ observe }) => observe)) {
      out.warn(
        'These sightings lapse in 24 hours. To keep them current, set "observe": true on a binding of the agent',
      );
    }
    return 0;
  },
};

/** Reads the agent's settings. Flags take precedence over the file, and the file over environment variables. */
async function settingsOf({ input, env }: Context): Promise<AgentSettings> {
  const { checkSettings, DEFAULT_SETTINGS_FILE, readAgentSettingsFile, withDefaults } =
    await import('../../../features/hypervisors/agent/settings.ts');
  const pathOf = (flag: string) => {
    const text = input.text(flag);
    return text === undefined ? undefined : resolve(text);
  };

  const config = input.text('config');
  const dnsmasq = pathOf('dnsmasq');
  const binding = defined({ dnsmasq, networks: input.list('network'), vrf: input.text('vrf') });
  const lacksDnsmasq = dnsmasq === undefined && Object.keys(binding).length > 0;
  const hasBothSources = dnsmasq !== undefined && config !== undefined;
  if (lacksDnsmasq || hasBothSources) {
    const text =
      '--dnsmasq, with --network and --vrf, takes the place of a settings file: use either --dnsmasq or the file';
    throw new PoolError('usage', text, { field: '--dnsmasq' });
  }

  const file =
    dnsmasq === undefined
      ? readAgentSettingsFile(config ?? DEFAULT_SETTINGS_FILE)
      : { bindings: [binding], state_dir: resolve(dnsmasq, 'state') };
  const variables = defined({ server: setIn(env, 'IPPOOL_SERVER'), ca_file: setIn(env, 'IPPOOL_CACERT') });
  const flags = defined({
    server: input.flags.server,
    host: input.text('host'),
    token_file: pathOf('token-file'),
    ca_file: pathOf('cacert'),
    state_dir: pathOf('state'),
  });

  try {
    return withDefaults(checkSettings({ ...variables, ...file, ...flags }));
  } catch (cause) {
    throw new PoolError('usage', (cause as Error).message.replace(/^bindings\[0]\./, ''), {}, cause);
  }
}
