// Tells the operator what to do about the other hosts after a recovery.
import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isWildcardHost, serviceUrlOf } from '../../../../base/net/listen-host.ts';
import { reconnectCommand } from '../../../../api/wording/reconnect-words.ts';
import type { Client } from '../../../../client/client.ts';
import { machineAddresses } from '../../../../config/machine-names.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import { firstFew } from '../../../../base/wait-words.ts';
import { readAgentStatus } from '../../agent-status.ts';
import { poll } from '../../poll.ts';
import type { Programs } from '../../programs.ts';
import { Admin } from '../admin.ts';
import { urlHostnameOf } from '../endpoint.ts';
import { readAgent } from '../local-agent.ts';
import type { Goal } from '../plan.ts';
import { ServiceSettings } from '../settings.ts';
import type { RecoveryPlan } from './plan.ts';

/** The maximum number of hosts that each get their own `ippool host declare-dead` line. For more hosts, one line has a placeholder. */
const MAX_NAMED = 3;
const OWN_HOST_WAIT_MS = 60_000;

/**
 * Returns a URL for this service with an IP address in the same subnet as the other hosts, because DNS may be down too. It returns
 * undefined if the user has chosen a name for the service, or if no address fits.
 */
export function nearbyUrlOf({ backup, formerUrls }: RecoveryPlan, { names, config }: Goal): string | undefined {
  if (names.length > 0 || !config.autoTls || !isWildcardHost(config.host)) return undefined;
  const own = machineAddresses();
  const interfaces = Object.values(networkInterfaces())
    .flatMap((entries = []) => entries)
    .filter(({ address }) => own.includes(address));
  const others = [...formerUrls.map(urlHostnameOf), ...backup.hosts.flatMap(({ addresses = [] }) => addresses)];
  for (const other of others.filter((each) => isIP(each) !== 0 && !own.includes(each))) {
    const near = interfaces.find(({ address, family, cidr }) => {
      const subnet = new BlockList();
      subnet.addSubnet(address, Number(cidr?.split('/')[1] ?? 0), family === 'IPv4' ? 'ipv4' : 'ipv6');
      return subnet.check(other, isIP(other) === 4 ? 'ipv4' : 'ipv6');
    });
    if (near) return serviceUrlOf('https', near.address, config.port);
  }
  return undefined;
}

/**
 * Waits until this machine's agent has registered its VMs again, because the service refuses new starts here until then. The agent first
 * compares its VMs with the hypervisor, so it finishes a few seconds after it has connected.
 *
 * @returns a warning if the agent has not finished in time
 */
export async function waitForOwnHost(env: NodeJS.ProcessEnv, programs: Programs): Promise<string[]> {
  const agent = readAgent();
  if (!agent || !(await readAgentStatus(agent.socket))?.agent.is_connected) return [];
  const { client } = await Admin.connect(new ServiceSettings(programs), env);
  const awaited = await poll(OWN_HOST_WAIT_MS, async () =>
    (await client.hosts.list()).find(({ name, restored_at }) => name === agent.host && restored_at !== null),
  );
  if (!awaited) return [];
  return [
    `The agent on this machine has not registered all its VMs yet. See: ippool host show ${shellWord(agent.host)}`,
  ];
}

/** Asks the running service which other hosts it still waits for. @returns their names, and the lines that say what to do */
export async function adviceOnHosts(
  url: string,
  env: NodeJS.ProcessEnv,
  programs: Programs,
): Promise<{ readonly awaited: string[]; readonly lines: string[] }> {
  const { client } = await Admin.connect(new ServiceSettings(programs), env);
  const own = readAgent()?.host;
  const hosts = (await client.hosts.list()).filter(({ name, restored_at }) => restored_at !== null && name !== own);
  const awaited = hosts.map(({ name }) => name);
  const others = await adviceOnOthers(client, [...awaited, own]);
  if (awaited.length === 0) return { awaited, lines: others };

  const reconnections = hosts.map(({ networks }) =>
    reconnectCommand(
      networks.map(({ settings }) => settings),
      url,
    ),
  );
  const lines = [
    '',
    `New VMs get addresses once these hosts have reconnected or are declared dead: ${firstFew(awaited)}`,
    'On each host that is up, run:',
    ...[...new Set(reconnections)].map((command) => `  ${command}`),
    'Only for a host that is off with its guests, and stays off, run here:',
    ...(awaited.length > MAX_NAMED ? ['NAME'] : awaited).map((name) => `  ippool host declare-dead ${shellWord(name)}`),
    'To go on without a host, although new VMs may then get the addresses of its guests, run: ippool resume HOST',
  ];
  return { awaited, lines: [...lines, ...others] };
}

/** Returns the lines about a wait that is not only for these agents. */
async function adviceOnOthers(client: Client, agents: readonly (string | undefined)[]): Promise<string[]> {
  const { host_wait: wait } = await client.summary();
  if (!wait || (wait.hosts.length > 0 && wait.hosts.every((name) => agents.includes(name)))) return [];
  return ['', `${wait.problem}.`, wait.remedy];
}
