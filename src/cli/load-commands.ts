/*
 * The files in commands/ export `Command` objects, usually one file for each noun. commands/cloud/ has the commands for providers, drift,
 * and proposals, and commands/operate/ has those that run, set up, and maintain ippool itself.
 *
 * A typical command reads its flags from `context.input`, calls the API through `context.client()`, and prints the result with
 * `context.out`; a `ListLayout` object defines the columns of a list.
 */

import type { Command } from './command.ts';

/** `nouns` are the first words of the commands that `load` returns, and of their aliases. */
type CommandRow = readonly [nouns: readonly string[], load: () => Promise<readonly Command[]>];

/** All commands, in the order of the help text. They are loaded on demand, because loading all takes longer than most commands run. */
const ROWS: readonly CommandRow[] = [
  [['allocate'], () => import('./commands/allocate.ts').then((m) => [m.allocate])],
  [['allocation', 'release', 'rm'], () => import('./commands/release.ts').then((m) => [m.release])],
  [['allocation', 'list', 'ls'], () => import('./commands/list.ts').then((m) => [m.list])],
  [['address', 'find', 'search'], () => import('./commands/search.ts').then((m) => [m.search, m.address])],
  [
    ['allocation', 'claim', 'get', 'renew', 'show'],
    () =>
      import('./commands/allocation.ts').then((m) => [
        m.allocationShow,
        m.allocationEdit,
        m.allocationRenew,
        m.allocationClaim,
      ]),
  ],
  [['vm'], () => import('./commands/vm.ts').then((m) => m.VM_COMMANDS)],
  [['why'], () => import('./commands/why.ts').then((m) => [m.why])],
  [['host', 'hosts'], () => import('./commands/host.ts').then((m) => m.HOST_COMMANDS)],
  [['fenced-group'], () => import('./commands/fenced-group.ts').then((m) => m.FENCED_GROUP_COMMANDS)],
  [['exemption'], () => import('./commands/exemption.ts').then((m) => m.EXEMPTION_COMMANDS)],
  [['history'], () => import('./commands/history.ts').then((m) => [m.history])],
  [['reconcile'], () => import('./commands/reconcile.ts').then((m) => [m.reconcile])],
  [
    ['network', 'networks'],
    () => import('./commands/network.ts').then((m) => [m.networkAdd, m.networkList, m.networkShow]),
  ],
  [['network'], () => import('./commands/forecast.ts').then((m) => [m.networkForecast])],
  [['network'], () => import('./commands/network.ts').then((m) => [m.networkUpdate])],
  [
    ['network'],
    () => import('./commands/deleted.ts').then((m) => [m.networkDelete, m.networkDecommission, m.networkRestore]),
  ],
  [['network', 'tree'], () => import('./commands/tree.ts').then((m) => [m.networkTree])],
  [['blocks', 'carve', 'network'], () => import('./commands/carve.ts').then((m) => [m.networkCarve, m.networkBlocks])],
  [
    ['plan', 'plans'],
    () =>
      import('./commands/plan.ts').then((m) => [
        m.plan,
        m.planList,
        m.planShow,
        m.planApply,
        m.planRebase,
        m.planDiscard,
      ]),
  ],
  [['renumber'], () => import('./commands/renumber.ts').then((m) => m.RENUMBER_COMMANDS)],
  [
    ['network'],
    () => import('./commands/reshape.ts').then((m) => [m.networkSplit, m.networkMerge, m.networkResize, m.networkMove]),
  ],
  [
    ['pool', 'pools'],
    () => import('./commands/pool.ts').then((m) => [m.poolAdd, m.poolList, m.poolUpdate, m.poolDelete]),
  ],
  [
    ['account', 'accounts'],
    () =>
      import('./commands/cloud/account.ts').then((m) => [
        m.accountSet,
        m.accountList,
        m.accountImport,
        m.accountDelete,
      ]),
  ],
  [
    ['reservation', 'reservations', 'reserve'],
    () => import('./commands/reservation.ts').then((m) => [m.reservationAdd, m.reservationList, m.reservationDelete]),
  ],
  [['stats'], () => import('./commands/stats.ts').then((m) => [m.stats])],
  [['report'], () => import('./commands/operate/job.ts').then((m) => [m.report])],
  [['check'], () => import('./commands/check.ts').then((m) => [m.check])],
  [
    ['recommend', 'recommendation'],
    () =>
      import('./commands/recommendation.ts').then((m) => [
        m.recommendationList,
        m.recommendationPlan,
        m.recommendationDismiss,
      ]),
  ],
  [
    ['provider', 'providers'],
    () =>
      import('./commands/cloud/provider.ts').then((m) => [
        m.providerAdd,
        m.providerList,
        m.providerTypes,
        m.providerTest,
      ]),
  ],
  [
    ['provider'],
    () => import('./commands/cloud/sync.ts').then((m) => [m.providerSync, m.providerSyncs, m.providerCancel]),
  ],
  [
    ['provider'],
    () =>
      import('./commands/cloud/provider-control.ts').then((m) => [
        m.providerLimits,
        m.providerFreeze,
        m.providerUnfreeze,
        m.providerFreezes,
      ]),
  ],
  [['provider'], () => import('./commands/cloud/provider.ts').then((m) => [m.providerRemove])],
  [['resource', 'resources'], () => import('./commands/cloud/resource.ts').then((m) => [m.resourceList])],
  [['observe'], () => import('./commands/cloud/observe.ts').then((m) => [m.observe])],
  [['drift'], () => import('./commands/cloud/drift.ts').then((m) => m.DRIFT_COMMANDS)],
  [['drift'], () => import('./commands/cloud/remedy.ts').then((m) => m.REMEDY_COMMANDS)],
  [['drift'], () => import('./commands/cloud/drift-proposal.ts').then((m) => m.DRIFT_PROPOSAL_COMMANDS)],
  [['link', 'mapping', 'rule'], () => import('./commands/cloud/link.ts').then((m) => m.LINK_COMMANDS)],
  [['proposal'], () => import('./commands/cloud/proposal.ts').then((m) => m.PROPOSAL_COMMANDS)],
  [['policy'], () => import('./commands/cloud/policy.ts').then((m) => m.POLICY_COMMANDS)],
  [['serve', 'server'], () => import('./commands/operate/serve.ts').then((m) => [m.serve, m.server])],
  [['demo'], () => import('./commands/operate/demo.ts').then((m) => [m.demo])],
  [['agent'], () => import('./commands/operate/agent.ts').then((m) => [m.agent])],
  [['force'], () => import('./commands/operate/force.ts').then((m) => [m.force])],
  [['reinstate'], () => import('./commands/operate/reinstate.ts').then((m) => [m.reinstate])],
  [['sweep'], () => import('./commands/operate/agent.ts').then((m) => [m.sweep])],
  [['status'], () => import('./commands/status.ts').then((m) => [m.status])],
  [['login', 'logout'], () => import('./commands/login.ts').then((m) => [m.login, m.logout])],
  [['install'], () => import('./commands/operate/install.ts').then((m) => [m.install])],
  [['setup'], () => import('./commands/operate/setup.ts').then((m) => [m.setupLibvirt, m.setupProxmox])],
  [['setup'], () => import('./commands/operate/setup-server.ts').then((m) => [m.setupServer])],
  [
    ['setup'],
    () =>
      import('./commands/operate/setup-upgrade.ts').then((m) => [m.setupUpgrade, m.setupCheckRemoval, m.setupCopyData]),
  ],
  [['doctor'], () => import('./commands/operate/doctor.ts').then((m) => [m.doctor])],
  [['verify'], () => import('./commands/operate/verify.ts').then((m) => [m.verify])],
  [['job', 'jobs'], () => import('./commands/operate/job.ts').then((m) => [m.jobList, m.jobRun])],
  [
    ['token', 'tokens'],
    () => import('./commands/token.ts').then((m) => [m.tokenCreate, m.tokenList, m.tokenRotate, m.tokenRevoke]),
  ],
  [
    ['tenant', 'tenants'],
    () => import('./commands/tenant.ts').then((m) => [m.tenantSet, m.tenantList, m.tenantDelete]),
  ],
  [['audit'], () => import('./commands/audit.ts').then((m) => [m.audit])],
  [['watch'], () => import('./commands/watch.ts').then((m) => [m.watchEvents])],
  [
    ['webhook', 'webhooks'],
    () =>
      import('./commands/webhook.ts').then((m) => [
        m.webhookAdd,
        m.webhookList,
        m.webhookRemove,
        m.webhookTest,
        m.webhookFailed,
        m.webhookResend,
      ]),
  ],
  [['backup'], () => import('./commands/operate/backup.ts').then((m) => [m.backup])],
  [['restore'], () => import('./commands/operate/restore.ts').then((m) => [m.restore])],
  [['resume'], () => import('./commands/resume.ts').then((m) => [m.resume])],
  [['import'], () => import('./commands/import.ts').then((m) => [m.importing])],
  [['export'], () => import('./commands/export.ts').then((m) => [m.exporting])],
  [['cluster'], () => import('./commands/operate/cluster-invite.ts').then((m) => [m.clusterInvite])],
  [['cluster'], () => import('./commands/operate/cluster-file.ts').then((m) => [m.clusterInit, m.clusterJoin])],
  [
    ['cluster'],
    () => import('./commands/operate/cluster.ts').then((m) => [m.clusterStatus, m.clusterAddNode, m.clusterRemoveNode]),
  ],
  [['migrate'], () => import('./commands/operate/migrate.ts').then((m) => [m.migrate])],
  [['db'], () => import('./commands/operate/db.ts').then((m) => [m.dbStatus, m.dbMigrate, m.dbCheck, m.dbStamp])],
  [['migrate'], () => import('./commands/operate/migrate.ts').then((m) => [m.migrateStatus])],
  [
    ['journal'],
    () =>
      import('./commands/operate/journal.ts').then((m) => [
        m.journalVerify,
        m.journalRepair,
        m.journalSetTime,
        m.journalExport,
      ]),
  ],
  [['help'], () => import('./commands/help.ts').then((m) => [m.help])],
  [['completion'], () => import('./commands/completion.ts').then((m) => [m.completion])],
  [['man'], () => import('./commands/man.ts').then((m) => [m.man])],
  [['version'], () => import('./commands/version.ts').then((m) => [m.version])],
  [['__complete'], () => import('./commands/completion.ts').then((m) => [m.completeLine])],
];

/** Loads the commands that may begin with this word. */
export function commandsFor(noun: string): Promise<Command[]> {
  return loadRows(ROWS.filter(([nouns]) => nouns.includes(noun)));
}

export function isNoun(word: string): boolean {
  return ROWS.some(([nouns]) => nouns.includes(word));
}

export function loadAllCommands(): Promise<Command[]> {
  return loadRows(ROWS);
}

async function loadRows(rows: readonly CommandRow[]): Promise<Command[]> {
  return (await Promise.all(rows.map(([, load]) => load()))).flat();
}
