// Loads only the commands that can match a command line, because loading all of them takes longer than most commands run.
import type { Command } from './command.ts';

interface CommandModule {
  /** The first word of each command in the module, and of each alias. */
  readonly nouns: readonly string[];
  readonly load: () => Promise<Readonly<Record<string, unknown>>>;
}

const MODULES: readonly CommandModule[] = [
  { nouns: ['allocate'], load: () => import('./commands/allocate.ts') },
  { nouns: ['allocation', 'claim', 'get', 'renew', 'show'], load: () => import('./commands/allocation.ts') },
  { nouns: ['audit'], load: () => import('./commands/audit.ts') },
  { nouns: ['blocks', 'carve', 'network'], load: () => import('./commands/carve.ts') },
  { nouns: ['check'], load: () => import('./commands/check.ts') },
  { nouns: ['__complete', 'completion'], load: () => import('./commands/completion.ts') },
  { nouns: ['network'], load: () => import('./commands/deleted.ts') },
  { nouns: ['export'], load: () => import('./commands/export.ts') },
  { nouns: ['exemption'], load: () => import('./commands/exemption.ts') },
  { nouns: ['fenced-group'], load: () => import('./commands/fenced-group.ts') },
  { nouns: ['network'], load: () => import('./commands/forecast.ts') },
  { nouns: ['help'], load: () => import('./commands/help.ts') },
  { nouns: ['history'], load: () => import('./commands/history.ts') },
  { nouns: ['host', 'hosts'], load: () => import('./commands/host.ts') },
  { nouns: ['import'], load: () => import('./commands/import.ts') },
  { nouns: ['allocation', 'list', 'ls'], load: () => import('./commands/list.ts') },
  { nouns: ['login', 'logout'], load: () => import('./commands/login.ts') },
  { nouns: ['man'], load: () => import('./commands/man.ts') },
  { nouns: ['network', 'networks'], load: () => import('./commands/network.ts') },
  { nouns: ['plan', 'plans'], load: () => import('./commands/plan.ts') },
  { nouns: ['pool', 'pools'], load: () => import('./commands/pool.ts') },
  { nouns: ['recommend', 'recommendation'], load: () => import('./commands/recommendation.ts') },
  { nouns: ['reconcile'], load: () => import('./commands/reconcile.ts') },
  { nouns: ['allocation', 'release', 'rm'], load: () => import('./commands/release.ts') },
  { nouns: ['renumber'], load: () => import('./commands/renumber.ts') },
  { nouns: ['reservation', 'reservations', 'reserve'], load: () => import('./commands/reservation.ts') },
  { nouns: ['network'], load: () => import('./commands/reshape.ts') },
  { nouns: ['address', 'find', 'search'], load: () => import('./commands/search.ts') },
  { nouns: ['stats'], load: () => import('./commands/stats.ts') },
  { nouns: ['status'], load: () => import('./commands/status.ts') },
  { nouns: ['tenant', 'tenants'], load: () => import('./commands/tenant.ts') },
  { nouns: ['token', 'tokens'], load: () => import('./commands/token.ts') },
  { nouns: ['network', 'tree'], load: () => import('./commands/tree.ts') },
  { nouns: ['version'], load: () => import('./commands/version.ts') },
  { nouns: ['vm'], load: () => import('./commands/vm.ts') },
  { nouns: ['watch'], load: () => import('./commands/watch.ts') },
  { nouns: ['webhook', 'webhooks'], load: () => import('./commands/webhook.ts') },
  { nouns: ['why'], load: () => import('./commands/why.ts') },
  { nouns: ['account', 'accounts'], load: () => import('./commands/cloud/account.ts') },
  { nouns: ['drift'], load: () => import('./commands/cloud/drift-proposal.ts') },
  { nouns: ['drift'], load: () => import('./commands/cloud/drift.ts') },
  { nouns: ['link', 'mapping', 'rule'], load: () => import('./commands/cloud/link.ts') },
  { nouns: ['observe'], load: () => import('./commands/cloud/observe.ts') },
  { nouns: ['policy'], load: () => import('./commands/cloud/policy.ts') },
  { nouns: ['proposal'], load: () => import('./commands/cloud/proposal.ts') },
  { nouns: ['provider'], load: () => import('./commands/cloud/provider-control.ts') },
  { nouns: ['provider', 'providers'], load: () => import('./commands/cloud/provider.ts') },
  { nouns: ['drift'], load: () => import('./commands/cloud/remedy.ts') },
  { nouns: ['resource', 'resources'], load: () => import('./commands/cloud/resource.ts') },
  { nouns: ['provider'], load: () => import('./commands/cloud/sync.ts') },
  { nouns: ['agent', 'sweep'], load: () => import('./commands/operate/agent.ts') },
  { nouns: ['backup'], load: () => import('./commands/operate/backup.ts') },
  { nouns: ['cluster'], load: () => import('./commands/operate/cluster-file.ts') },
  { nouns: ['cluster'], load: () => import('./commands/operate/cluster-invite.ts') },
  { nouns: ['cluster'], load: () => import('./commands/operate/cluster.ts') },
  { nouns: ['db'], load: () => import('./commands/operate/db.ts') },
  { nouns: ['demo'], load: () => import('./commands/operate/demo.ts') },
  { nouns: ['doctor'], load: () => import('./commands/operate/doctor.ts') },
  { nouns: ['force'], load: () => import('./commands/operate/force.ts') },
  { nouns: ['reinstate'], load: () => import('./commands/operate/reinstate.ts') },
  { nouns: ['install'], load: () => import('./commands/operate/install.ts') },
  { nouns: ['job', 'jobs', 'report'], load: () => import('./commands/operate/job.ts') },
  { nouns: ['journal'], load: () => import('./commands/operate/journal.ts') },
  { nouns: ['migrate'], load: () => import('./commands/operate/migrate.ts') },
  { nouns: ['restore'], load: () => import('./commands/operate/restore.ts') },
  { nouns: ['serve', 'server'], load: () => import('./commands/operate/serve.ts') },
  { nouns: ['setup'], load: () => import('./commands/operate/setup-server.ts') },
  { nouns: ['setup'], load: () => import('./commands/operate/setup-upgrade.ts') },
  { nouns: ['setup'], load: () => import('./commands/operate/setup.ts') },
  { nouns: ['verify'], load: () => import('./commands/operate/verify.ts') },
];

/** Loads the modules that have a command beginning with this word, and returns all their commands. */
export async function commandsFor(noun: string): Promise<Command[]> {
  const modules = await Promise.all(MODULES.filter(({ nouns }) => nouns.includes(noun)).map(({ load }) => load()));
  return modules.flatMap((exported) => Object.values(exported).flat().filter(isCommand));
}

export function isNoun(word: string): boolean {
  return MODULES.some(({ nouns }) => nouns.includes(word));
}

export async function allCommands(): Promise<readonly Command[]> {
  return (await import('./commands.ts')).COMMANDS;
}

function isCommand(value: unknown): value is Command {
  return typeof value === 'object' && value !== null && 'words' in value && 'run' in value;
}
