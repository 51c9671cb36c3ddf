import { hypervisorOf } from '../../agent/settings.ts';
import { ApiError } from '../../client/errors.ts';
import { ProviderError } from '../../provider/error.ts';
import type { Context } from '../command.ts';
import { EXIT_TRY_AGAIN } from '../exit.ts';
import { wrap } from '../help/wrap.ts';
import { printable } from '../output/printable.ts';
import type { Hypervisor } from './hypervisor.ts';
import { planSetup, type Setup } from './plan.ts';
import { Programs } from './programs.ts';
import { labelOf, readRecord, type Segment } from './record.ts';
import { Service } from './service.ts';
import { refusal, runSteps, type Step } from './steps.ts';
import { planUndo } from './undo.ts';

/** Sets up a hypervisor, or undoes that, and prints each step. Returns the exit code. */
export async function runSetup(
  context: Context,
  selected: Setup['selected'],
  open: (programs: Programs) => Hypervisor | Promise<Hypervisor>,
): Promise<number> {
  const { input, env, out } = context;
  if (process.getuid?.() !== 0) throw refusal('Setup reads and changes system files. Run it as root');
  const programs = new Programs(env);
  const setup = { input, selected, programs, service: new Service(input, env), hypervisor: await open(programs) };
  for (const node of await setup.service.chooseNode())
    out.warn(`The node ${node} is unreachable or not ready: start it, or correct --server or --cacert`);
  const former = hypervisorOf(setup.service.settings);
  if (former !== setup.hypervisor.name && readRecord().segments.length > 0)
    throw refusal(`This host has been set up for ${former}. Undo that first, with: ippool setup ${former} --undo`);
  try {
    return await carryOut(setup, context);
  } catch (error) {
    if (error instanceof ProviderError) throw refusal(`${error.message}. Check that the hypervisor is running`);
    if (error instanceof ApiError && error.status === 401)
      throw refusal(
        `${error.message}. Set IPPOOL_TOKEN to an admin token, or pass this host's token with --token-file`,
      );
    throw error;
  }
}

async function carryOut(setup: Setup, { input, out }: Context): Promise<number> {
  const [isUndo, isDryRun] = [input.on('undo'), input.on('dry-run')];
  const print = async (text: string, indent = 0) => {
    if (!out.isJson) await out.line(wrap(printable(text), indent, out.columns));
  };
  const steps: string[] = [];
  const announce = ({ text }: Step) => print(`${steps.push(text)}. ${text}`, 3);

  let plan = isUndo ? { ...(await planUndo(setup)), first: [], segments: [] } : await planSetup(setup);
  let pending: Step | undefined;
  if (isDryRun) for (const step of [...plan.first, ...plan.steps]) await announce(step);
  else {
    if (plan.first.length > 0) {
      await runSteps(plan.first, announce);
      plan = await planSetup(setup);
    }
    pending = await runSteps(plan.steps, announce);
  }

  const { notes, segments } = plan;
  if (out.isJson) await out.json({ dry_run: isDryRun, steps, pending: pending?.text ?? null, notes });
  if (steps.length > 0) await print('');
  if (pending) {
    await print('This host does not run systemd, so the next step is yours. Afterwards, repeat this command.');
    await print(`  ${pending.text}`, 2);
    return EXIT_TRY_AGAIN;
  }
  for (const note of notes) await print(`Note: ${note}`, 6);
  if (steps.length === 0) await print('Nothing to do.');
  else if (isDryRun) await print('Dry run: nothing has been changed.');
  else if (isUndo) await print('The setup has been undone.');
  if (!isDryRun) for (const segment of segments) await print(summaryOf(segment));
  return 0;
}

function summaryOf(segment: Segment): string {
  return `VMs on ${labelOf(segment)} get their addresses from ${segment.networks.map(({ cidr }) => cidr).join(' and ')}.`;
}
