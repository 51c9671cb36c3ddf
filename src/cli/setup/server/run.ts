/*
 * This folder implements `ippool setup server`, which opens this machine's service to other hosts with TLS, tokens, and nightly backups.
 * plan.ts derives a `Goal` from the flags and the user's settings. `planStart` then starts the service on loopback, and `planServer`
 * creates the tokens through `Admin`, restarts the service with its new `ServiceSettings`, and reconnects the local agent.
 * `ServiceEndpoint` is the URL and the CA that local programs use, and undo.ts reverses the setup. node/ makes the service a node of a
 * cluster, and join/ adds further nodes. restore/ recovers a failed service from its copies.
 */

import { X509Certificate } from 'node:crypto';
import type { Context } from '../../command.ts';
import { Programs } from '../programs.ts';
import { SetupProgress } from '../progress.ts';
import { requireRoot } from '../run.ts';
import { setupRefusal } from '../steps.ts';
import { hasSystemd } from '../systemd.ts';
import { serverAdvice } from './advice.ts';
import { joinCluster } from './join/join.ts';
import { planFirstNode } from './node/first.ts';
import { isNode, readNode } from './node/node.ts';
import { undoNode } from './node/undo.ts';
import { goalOf, planServer, planStart, publicUrlOf } from './plan.ts';
import { runRecovery } from './restore/run.ts';
import { planServerUndo } from './undo.ts';

/** Opens this machine's service to other hosts, or undoes that, and prints each step. Returns the exit code. */
export async function runServerSetup(context: Context): Promise<number> {
  requireRoot();
  if (!hasSystemd()) {
    throw setupRefusal(
      'This host does not run systemd. Have your service manager run: ippool serve --tls-auto --host 0.0.0.0 --admin-token-file FILE',
    );
  }
  const programs = new Programs(context.env);
  const progress = new SetupProgress(context);
  const copies = context.input.text('restore');
  if (copies !== undefined) return runRecovery(copies, context, programs, progress);
  if (context.input.on('undo')) {
    const node = readNode();
    if (node) return undoNode(node, context, programs, progress);
    const plan = await planServerUndo(context, programs);
    await progress.run(plan);
    return progress.finish(plan.steps.length > 0 ? ['The setup has been undone.'] : []);
  }

  const isJoining = context.input.text('join') !== undefined || context.input.text('join-file') !== undefined;
  const lastNotes = isJoining ? await joinCluster(context, programs, progress) : [];
  if (!lastNotes) return progress.finish([]);

  const goal = await goalOf(context.input, programs);
  const conversion = context.input.on('cluster') ? await planFirstNode(goal, context.input, programs) : undefined;
  await progress.run(await planStart(goal, context.input, programs));
  const { steps, notes } = await planServer(goal, context, programs);
  await progress.run({ steps, notes: steps.length > 0 ? [...notes, ...(await serverAdvice(goal, programs))] : notes });
  if (conversion) await progress.run(conversion);
  progress.note(lastNotes);

  const url = publicUrlOf(goal);
  const ca = goal.config.autoTls && goal.endpoint.ca();
  const fingerprint = ca ? new X509Certificate(ca).fingerprint256.replaceAll(':', '').toLowerCase() : null;
  const trust = fingerprint ? ` --fingerprint ${fingerprint}` : goal.hasCa ? ' --cacert FILE' : '';
  const node = conversion !== undefined || isNode();
  const summary = [`The service ${node ? 'is a node of a cluster, and ' : ''}accepts other hosts at ${url}.`];
  const code = await progress.finish(summary, { url, fingerprint });
  // These lines are not wrapped, so that they can be copied.
  if (!context.out.isJson && !context.input.on('dry-run')) {
    if (node) await context.out.line('To add a node:        ippool cluster invite NAME');
    await context.out.line('To add a hypervisor:  ippool host add NAME --network NETWORK');
    await context.out.line(`To log in elsewhere:  ippool login ${url}${trust}`);
  }
  return code;
}
