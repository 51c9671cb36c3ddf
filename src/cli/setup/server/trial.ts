// A trial is another ippool on the port of the stopped service, such as one that was started by hand or in a container.
import { serviceUrlOf } from '../../../base/net/listen-host.ts';
import { clusterBackend } from '../../../config/cluster-backend.ts';
import type { Config } from '../../../config/config.ts';
import { commandLine } from '../../advice/command-line.ts';
import type { Input } from '../../parse/input.ts';
import { trialServerAt } from '../local-service.ts';
import type { Programs } from '../programs.ts';
import { hasJournal } from '../service-data.ts';
import { setupRefusal } from '../steps.ts';
import { answersAt, LOOPBACK } from './endpoint.ts';

const BACKUP = 'trial.gz';

/** Returns a sentence about the trial on a port, if there is one. */
export async function trialOn(port: number, programs: Programs): Promise<string | undefined> {
  const url = trialUrlOf(port);
  const byHand = await trialServerAt(url, programs);
  return byHand ?? ((await answersAt({ url, ca: () => undefined })) ? `Another ippool answers at ${url}` : undefined);
}

/** Refuses to start the service beside a trial, and says how the service can take over the trial's data. @throws PoolError */
export async function refuseTrial(config: Config, { flags }: Input, programs: Programs): Promise<void> {
  const { port, data } = config;
  const trial = await trialOn(port, programs);
  if (trial === undefined) return;

  const place = clusterBackend(config)?.place ?? (hasJournal(data) ? data : undefined);
  if (place !== undefined) throw setupRefusal(`${trial}. Stop it first. The service has its own data in ${place}`);

  const kept = { name: flags.name, port: flags.port, cacert: flags.cacert };
  const restore = commandLine('setup server', { operands: [], flags: kept }, ['--restore', BACKUP, '--force']);
  throw setupRefusal(
    `${trial}. To keep its data, run ippool backup ${BACKUP} --server ${trialUrlOf(port)}, and stop that server at once. Then run ${restore}. ` +
      'There, --force creates a new CA, and an admin token unless you have one. To start empty instead, stop the server and repeat this command',
  );
}

function trialUrlOf(port: number): string {
  return serviceUrlOf('http', LOOPBACK, port);
}
