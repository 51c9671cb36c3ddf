// Prints the result of `ippool why`.
import { styleText } from 'node:util';
import {
  applicableLinksOf,
  type ChainLink,
  IN_ORDER,
  isGuestRunning,
  LINK_TITLES,
  nextStepOf,
  plainRowOf,
  refusalTitleOf,
  verdictOf,
} from '../../api/wording/chain-words.ts';
import type { Chain } from '../../api/schemas/why.ts';
import type { Client, Vm } from '../../client/client.ts';
import { isUuid } from '../../base/uuid.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { AdvisedNames } from '../advice/advised-names.ts';
import type { VmProbe } from '../doctor/vm-probes.ts';
import { wrapAdvice } from '../help/wrap.ts';
import type { Output } from '../output/output.ts';
import { oneLine, printable } from '../output/printable.ts';

const STATUS_WIDTH = 'unknown'.length;
const STYLES = { ok: 'green', broken: 'red', unknown: 'yellow', skipped: 'dim', note: 'dim' } as const;
const TITLE_WIDTH = 'Allocation'.length;
const INDENT = STATUS_WIDTH + TITLE_WIDTH + 6;
const TARGET_TITLES = { guest: 'Guest', gateway: 'Gateway' } as const;
/** An unanswered probe does not count as a broken link, because ippool cannot tell whether the silence is intended. */
const PROBE_STATUSES = {
  answered: 'ok',
  silent: 'unknown',
  paused: 'unknown',
  taken: 'broken',
  skipped: 'skipped',
} as const;
/** These links bring an allocated address to its guest. */
const DELIVERY: readonly Chain['broken'][] = ['mac', 'host', 'agent', 'dnsmasq'];

interface Result {
  readonly chain: Chain;
  /** Undefined if the VM has no address. */
  readonly vm: Vm | undefined;
  /** Undefined unless the command runs on the host of the VM, and the guest is running. */
  readonly probes: readonly VmProbe[] | undefined;
}

type Row = Pick<ChainLink, 'text' | 'remedy'> & {
  readonly title: string;
  readonly status: ChainLink['status'] | 'note';
};

/** Prints one line for each link, with its remedy below it. A terminal gets the verdict first instead of last, and host names instead of IDs. */
export async function printChain(out: Output, client: Client, { chain, vm, probes }: Result): Promise<void> {
  const { vm_id, links, refused_start: refused } = chain;
  const isForPeople = out.stdout.isTTY === true;
  const fit = (text: string, indent = 0) => wrapAdvice(printable(text), indent, out.columns);
  const names = new AdvisedNames(client);
  const named = (text: string) => (isForPeople ? names.apply(text) : Promise.resolve(text));

  const printLine = (text: string): unknown => out.line(text);
  const printRow = async ({ title, status, text, remedy }: Row, print = printLine) => {
    const label = status.padEnd(STATUS_WIDTH);
    await print(
      `  ${isForPeople ? styleText(STYLES[status], label) : label}  ${title.padEnd(TITLE_WIDTH)}  ${fit(await out.named(text), INDENT)}`,
    );
    if (remedy !== null) await print(`${' '.repeat(INDENT)}→ ${fit(await named(remedy), INDENT + 2)}`);
  };

  const verdict = fit(await out.named(verdictWith(chain, probes)));
  if (isForPeople) await out.line(`${verdict}\n`);
  const name = isForPeople && isUuid(vm_id) ? vm?.hostname : undefined;
  await out.line(fit(name ? `VM ${name} (${vm_id}):` : `VM ${vm_id}:`));
  const rows = isForPeople
    ? applicableLinksOf(chain).map(plainRowOf)
    : links.map((link) => ({ ...link, title: LINK_TITLES[link.link] }));
  for (const row of rows) await printRow(row);

  const shown = probes?.filter(({ result }) => result !== 'taken') ?? [];
  // In a pipe, the results of the probes go to standard error, because scripts may search standard output for a status.
  const printAnswer = isForPeople ? printLine : (text: string) => out.note(text);
  if (shown.length > 0) await printAnswer('\nAsked from this host:');
  for (const each of shown) {
    await printRow({ ...each, title: TARGET_TITLES[each.target], status: PROBE_STATUSES[each.result] }, printAnswer);
  }

  if (refused && !links.some(({ remedy }) => remedy === refused.text)) {
    const where = refused.host === null ? '' : ` on ${refused.host}`;
    await out.line(`\n${fit(`${refusalTitleOf(refused)}, at ${refused.at}${where}: ${refused.text}`)}`);
  }

  // The service sees no fault, and the guest was not probed from here, so the next step is on the VM's own host.
  const isElsewhere = chain.broken === null && isGuestRunning(chain) && !probes;
  const nextStep = isElsewhere ? await named(nextStepOf(shellWord(vm_id), vm?.host ?? undefined)) : undefined;
  if (!isForPeople) await out.line(`\n${verdict}`);
  if (nextStep === undefined) return;
  if (isForPeople) await out.line(`\n${fit(`${IN_ORDER}. ${nextStep}`)}`);
  else out.note(oneLine(`${IN_ORDER}. ${nextStep}`));
}

function verdictWith(chain: Chain, probes: readonly VmProbe[] = []): string {
  const faults = probes.flatMap(({ result, target, ip }) => {
    if (result === 'paused') return 'the guest is paused';
    if (result !== 'silent') return [];
    return target === 'guest' ? `the guest does not answer at ${ip}` : `the gateway ${ip} does not answer`;
  });
  if (chain.broken !== null) {
    const effect = DELIVERY.includes(chain.broken) ? ' The address is allocated, but may not reach the guest.' : '';
    return `${verdictOf(chain)}${effect}`;
  }
  if (faults.length === 0) return verdictOf(chain);
  return `${IN_ORDER}, but ${[...new Set(faults)].join(', and ')}.`;
}
