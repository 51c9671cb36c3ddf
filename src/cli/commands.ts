/*
 * The files in commands/ export `Command` objects, usually one file for each noun. commands/cloud/ has the commands for providers, drift,
 * and proposals, and commands/operate/ has those that run, set up, and maintain ippool itself.
 *
 * A typical command reads its flags from `context.input`, calls the API through `context.client()`, and prints the result with
 * `context.out`; a `ListLayout` object defines the columns of a list. A new command must be added here and to load-commands.ts.
 */

import type { Command } from './command.ts';
import { accountDelete, accountImport, accountList, accountSet } from './commands/cloud/account.ts';
import { allocate } from './commands/allocate.ts';
import { allocationClaim, allocationEdit, allocationRenew, allocationShow } from './commands/allocation.ts';
import { audit } from './commands/audit.ts';
import { EXEMPTION_COMMANDS } from './commands/exemption.ts';
import { FENCED_GROUP_COMMANDS } from './commands/fenced-group.ts';
import { backup } from './commands/operate/backup.ts';
import { check } from './commands/check.ts';
import { clusterAddNode, clusterRemoveNode, clusterStatus } from './commands/operate/cluster.ts';
import { clusterInit, clusterJoin } from './commands/operate/cluster-file.ts';
import { clusterInvite } from './commands/operate/cluster-invite.ts';
import { completeLine, completion } from './commands/completion.ts';
import { dbCheck, dbMigrate, dbStamp, dbStatus } from './commands/operate/db.ts';
import { demo } from './commands/operate/demo.ts';
import { doctor } from './commands/operate/doctor.ts';
import { force } from './commands/operate/force.ts';
import { POLICY_COMMANDS } from './commands/cloud/policy.ts';
import { PROPOSAL_COMMANDS } from './commands/cloud/proposal.ts';
import { DRIFT_COMMANDS } from './commands/cloud/drift.ts';
import { exporting } from './commands/export.ts';
import { networkForecast } from './commands/forecast.ts';
import { help } from './commands/help.ts';
import { history } from './commands/history.ts';
import { importing } from './commands/import.ts';
import { install } from './commands/operate/install.ts';
import { jobList, jobRun, report } from './commands/operate/job.ts';
import { journalExport, journalRepair, journalSetTime, journalVerify } from './commands/operate/journal.ts';
import { LINK_COMMANDS } from './commands/cloud/link.ts';
import { list } from './commands/list.ts';
import { login, logout } from './commands/login.ts';
import { man } from './commands/man.ts';
import { migrate, migrateStatus } from './commands/operate/migrate.ts';
import { networkAdd, networkList, networkShow, networkUpdate } from './commands/network.ts';
import { observe } from './commands/cloud/observe.ts';
import { plan, planApply, planDiscard, planList, planRebase, planShow } from './commands/plan.ts';
import { RENUMBER_COMMANDS } from './commands/renumber.ts';
import { providerAdd, providerList, providerRemove, providerTest, providerTypes } from './commands/cloud/provider.ts';
import {
  providerFreeze,
  providerFreezes,
  providerLimits,
  providerUnfreeze,
} from './commands/cloud/provider-control.ts';
import { recommendationDismiss, recommendationList, recommendationPlan } from './commands/recommendation.ts';
import { reconcile } from './commands/reconcile.ts';
import { release } from './commands/release.ts';
import { DRIFT_PROPOSAL_COMMANDS } from './commands/cloud/drift-proposal.ts';
import { REMEDY_COMMANDS } from './commands/cloud/remedy.ts';
import { poolAdd, poolDelete, poolList, poolUpdate } from './commands/pool.ts';
import { reservationAdd, reservationDelete, reservationList } from './commands/reservation.ts';
import { networkMerge, networkMove, networkResize, networkSplit } from './commands/reshape.ts';
import { resourceList } from './commands/cloud/resource.ts';
import { reinstate } from './commands/operate/reinstate.ts';
import { restore } from './commands/operate/restore.ts';
import { address, search } from './commands/search.ts';
import { serve, server } from './commands/operate/serve.ts';
import { setupServer } from './commands/operate/setup-server.ts';
import { setupCheckRemoval, setupCopyData, setupUpgrade } from './commands/operate/setup-upgrade.ts';
import { setupLibvirt, setupProxmox } from './commands/operate/setup.ts';
import { stats } from './commands/stats.ts';
import { status } from './commands/status.ts';
import { providerCancel, providerSync, providerSyncs } from './commands/cloud/sync.ts';
import { tenantDelete, tenantList, tenantSet } from './commands/tenant.ts';
import { networkBlocks, networkCarve } from './commands/carve.ts';
import { networkDecommission, networkDelete, networkRestore } from './commands/deleted.ts';
import { networkTree } from './commands/tree.ts';
import { tokenCreate, tokenList, tokenRevoke, tokenRotate } from './commands/token.ts';
import { HOST_COMMANDS } from './commands/host.ts';
import { agent, sweep } from './commands/operate/agent.ts';
import { VM_COMMANDS } from './commands/vm.ts';
import { watchEvents } from './commands/watch.ts';
import { verify } from './commands/operate/verify.ts';
import { version } from './commands/version.ts';
import {
  webhookAdd,
  webhookFailed,
  webhookList,
  webhookRemove,
  webhookResend,
  webhookTest,
} from './commands/webhook.ts';
import { why } from './commands/why.ts';

/** All commands, in the order of the help text. Parsing, help, completion, and the manual page all use this table. */
export const COMMANDS: readonly Command[] = [
  allocate,
  release,
  list,
  search,
  address,
  allocationShow,
  allocationEdit,
  allocationRenew,
  allocationClaim,
  ...VM_COMMANDS,
  why,
  ...HOST_COMMANDS,
  ...FENCED_GROUP_COMMANDS,
  ...EXEMPTION_COMMANDS,
  history,
  reconcile,
  networkAdd,
  networkList,
  networkShow,
  networkForecast,
  networkUpdate,
  networkDelete,
  networkDecommission,
  networkRestore,
  networkTree,
  networkCarve,
  networkBlocks,
  plan,
  planList,
  planShow,
  planApply,
  planRebase,
  planDiscard,
  ...RENUMBER_COMMANDS,
  networkSplit,
  networkMerge,
  networkResize,
  networkMove,
  poolAdd,
  poolList,
  poolUpdate,
  poolDelete,
  accountSet,
  accountList,
  accountImport,
  accountDelete,
  reservationAdd,
  reservationList,
  reservationDelete,
  stats,
  report,
  check,
  recommendationList,
  recommendationPlan,
  recommendationDismiss,
  providerAdd,
  providerList,
  providerTypes,
  providerTest,
  providerSync,
  providerSyncs,
  providerCancel,
  providerLimits,
  providerFreeze,
  providerUnfreeze,
  providerFreezes,
  providerRemove,
  resourceList,
  observe,
  ...DRIFT_COMMANDS,
  ...REMEDY_COMMANDS,
  ...DRIFT_PROPOSAL_COMMANDS,
  ...LINK_COMMANDS,
  ...PROPOSAL_COMMANDS,
  ...POLICY_COMMANDS,
  serve,
  server,
  demo,
  agent,
  force,
  reinstate,
  sweep,
  status,
  login,
  logout,
  install,
  setupLibvirt,
  setupProxmox,
  setupServer,
  setupUpgrade,
  setupCheckRemoval,
  setupCopyData,
  doctor,
  verify,
  jobList,
  jobRun,
  tokenCreate,
  tokenList,
  tokenRotate,
  tokenRevoke,
  tenantSet,
  tenantList,
  tenantDelete,
  audit,
  watchEvents,
  webhookAdd,
  webhookList,
  webhookRemove,
  webhookTest,
  webhookFailed,
  webhookResend,
  backup,
  restore,
  importing,
  exporting,
  clusterInvite,
  clusterInit,
  clusterJoin,
  clusterStatus,
  clusterAddNode,
  clusterRemoveNode,
  migrate,
  dbStatus,
  dbMigrate,
  dbCheck,
  dbStamp,
  migrateStatus,
  journalVerify,
  journalRepair,
  journalSetTime,
  journalExport,
  help,
  completion,
  man,
  version,
  completeLine,
];
