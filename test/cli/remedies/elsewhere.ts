/**
 * The destructive advice whose situation needs a real host, a cluster, a cloud, or a data folder. Each line is listed, once for each
 * message, under a test of its operation. All these commands name one host, node, token, network, or folder, and search for nothing.
 */
export const TESTED_ELSEWHERE: Readonly<Record<string, readonly string[]>> = {
  'test/real-host/host-failure.integration.test.ts': [
    'agent/proxmox/takeovers.ts: host declare-dead',
    'cli/setup/plan.ts: host declare-dead',
    'cli/setup/server/restore/next-steps.ts: host declare-dead',
    'cli/setup/undo.ts: host declare-dead',
  ],
  'test/libvirt/setup.integration.test.ts': ['agent/hooks/start-gate.ts: host replace'],
  'test/etcd-member/invited-nodes.integration.test.ts': [
    'cli/setup/server/join/checks.ts: cluster remove-node',
    'cli/setup/server/join/join.ts: cluster remove-node',
    'cli/setup/server/node/undo.ts: cluster remove-node',
    'service/cluster/invitations.ts: cluster remove-node',
  ],
  'test/etcd-member/outages.integration.test.ts': ['etcd-member/lost-data.ts: cluster remove-node'],
  'test/cli/token.extended.test.ts': [
    'cli/commands/operate/cluster-invite.ts: token revoke',
    'cli/doctor/service.ts: token revoke',
    'cli/node-tokens.ts: token revoke',
    'cli/setup/undo.ts: token revoke',
  ],
  'test/cli/journal.integration.test.ts': [
    'store/journal/codec/format.ts: journal repair',
    'store/journal/folder.ts: journal repair',
    'store/journal/repair.ts: journal repair',
  ],
  'test/service/cloud/realization/deletion.extended.test.ts': [
    'service/cloud/proposals/subnet-change.ts: network decommission',
    'service/cloud/realization/guard.ts: network decommission',
  ],
  'test/service/cloud/proposals/destructions.extended.test.ts': [
    'service/transfer/restore-networks.ts: network delete',
  ],
};
