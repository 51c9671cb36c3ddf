import { shellWord } from '../../base/shell-quote.ts';
import { restartRunningAgent } from './agent.ts';
import { writeSetupFile } from './files.ts';
import type { Programs } from './programs.ts';
import type { SetupRecord } from './record.ts';
import { ifPermitted, type Service, TOKEN_PATH } from './service.ts';
import { setupRefusal, type SetupStep } from './steps.ts';

interface TokenPlan {
  readonly steps: readonly SetupStep[];
  /** The path of the agent's token, or undefined if the service needs no token. */
  readonly file: string | undefined;
  /** Whether setup has created the token, or will. */
  readonly isOurs: boolean;
}

/**
 * Returns the first steps of a join. If joining revokes the agent's current token, the agent gets the new token at once, so that new VMs
 * can still start if a later step fails.
 */
export async function joinSteps({ join, settings: { token_file } }: Service, programs: Programs): Promise<SetupStep[]> {
  if (!join) return [];
  if (token_file === undefined || !(await join.endsStoredToken())) return join.firstSteps();
  const run = async () => {
    writeSetupFile(token_file, `${join.hostSecret}\n`, 0o600);
    await restartRunningAgent(programs);
  };
  return [...join.firstSteps(), { text: `Switch the agent to the new token in ${token_file}`, run }];
}

/** Plans the agent's token. A token that setup creates can allocate only for this host, and only in its networks. */
export async function planToken(service: Service, { segments, has_token }: SetupRecord): Promise<TokenPlan> {
  const { settings, client, hostSecret, storedSecret, join } = service;
  const { host, token_file: file = TOKEN_PATH } = settings;
  if (await ifPermitted(service.clientWith(undefined).networks.list())) {
    return { steps: [], file: undefined, isOurs: false };
  }

  const needed = segments.flatMap(({ networks, vrf }) => networks.map(({ cidr }) => ({ cidr, vrf })));
  const missingFor = async (secret: string) => {
    const seen = (await ifPermitted(service.clientWith(secret).networks.list())) ?? [];
    return needed.find(({ cidr, vrf }) => !seen.some((network) => network.cidr === cidr && network.vrf === vrf));
  };
  const save = (secret: string) => writeSetupFile(file, `${secret}\n`, 0o600);

  if (join) {
    const step = {
      text: `Save the token ${host}, limited to this host and its networks, in ${file}`,
      run: () => save(join.hostSecret),
    };
    const isSwitched = settings.token_file !== undefined && (await join.endsStoredToken());
    return { steps: isSwitched || storedSecret === join.hostSecret ? [] : [step], file, isOurs: true };
  }

  if (hostSecret !== undefined && hostSecret !== storedSecret) {
    // Check the token when the step runs, because earlier steps may have to create the networks first.
    const run = async () => {
      const missing = await missingFor(hostSecret);
      if (missing) throw new Error(`The token in --token-file is invalid, or cannot see ${missing.cidr}`);
      save(hostSecret);
    };
    return { steps: [{ text: `Copy the host's token to ${file}`, run }], file, isOurs: false };
  }
  if (storedSecret !== undefined && !(await missingFor(storedSecret))) return { steps: [], file, isOurs: has_token };

  const tokens = await ifPermitted(client.tokens.list());
  if (!tokens) {
    throw setupRefusal(
      `The agent needs a token. Pass --join with the secret from ippool host add, set IPPOOL_TOKEN to an admin token so that setup can create one, or pass --token-file with the secret from: ippool token create ${shellWord(host)} --role allocator --own`,
    );
  }
  const exists = tokens.some(({ name }) => name === host);
  if (exists && !has_token) {
    throw setupRefusal(
      `A token named ${host} exists. Pass its secret with --token-file, revoke it, or name this host differently with --host`,
    );
  }

  const run = async () => {
    const networks = [];
    for (const { cidr, vrf } of needed) networks.push((await client.networks.get(cidr, { vrf })).id);
    // Replace an existing token, because the networks of a token cannot be changed.
    if (exists) await client.tokens.revoke(host);
    save((await client.tokens.create({ name: host, role: 'allocator', own: true, networks })).secret);
  };
  const text = `${exists ? 'Replace' : 'Create'} the token ${host}, limited to this host and its networks, in ${file}`;
  return { steps: [{ text, run }], file, isOurs: true };
}
