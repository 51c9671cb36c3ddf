// Checks and removes what the service stores under this host's name.
import { ApiError } from '../../client/errors.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { ifPermitted, type Service } from './service.ts';
import { planOf, setupRefusal, type StepPlan } from './steps.ts';

/** Refuses a host name that is in use. Two agents with the same name, as on cloned hosts, would serve each other's VMs. */
export async function requireUnusedName({ client, settings: { host } }: Service): Promise<void> {
  const other = await client.hosts.get(host).catch((error: unknown) => {
    if (error instanceof ApiError && (error.status === 403 || error.status === 404)) return undefined;
    throw error;
  });
  if (!other || other.status === 'dead') return;
  throw setupRefusal(
    `The service already has a host named ${host}. Name this one differently with --host. Only if that host and its guests are off for good, run: ippool host declare-dead ${shellWord(host)}`,
  );
}

/** Removes this host from the service, which would otherwise hold the host's released addresses until its agent returns. */
export async function planHostRemoval({ client, settings: { host } }: Service): Promise<StepPlan> {
  if (!(await ifPermitted(client.tokens.list()))) {
    return {
      steps: [],
      notes: [
        `Once the service lists this host as offline, retire it as an admin: ippool host declare-dead ${shellWord(host)}`,
      ],
    };
  }
  const run = async () => {
    await client.hosts.declareDead(host, { force: true });
    await client.hosts.remove(host);
  };
  const isListed = (await client.hosts.list()).some(({ name }) => name === host);
  return planOf(isListed ? [{ text: `Remove the host ${host} from the service`, run }] : []);
}

export async function planRevocation(hasToken: boolean, { client, settings: { host } }: Service): Promise<StepPlan> {
  const tokens = hasToken ? await ifPermitted(client.tokens.list()) : [];
  if (!tokens) {
    return {
      steps: [],
      notes: [`After the undo, revoke this host's token as an admin: ippool token revoke ${shellWord(host)}`],
    };
  }
  const step = { text: `Revoke the token ${host}`, run: () => client.tokens.revoke(host) };
  return planOf(tokens.some(({ name }) => name === host) ? [step] : []);
}
