/** The destructive advice that other tests follow, such as advice that needs Proxmox's files, a cloud, a policy, or a data folder. */
export const TESTED_ELSEWHERE: Readonly<Record<string, readonly string[]>> = {
  'test/features/hypervisors/agent/proxmox/takeovers.integration.test.ts': [
    'features/hypervisors/agent/proxmox/takeovers.ts: host declare-dead',
  ],
  'test/cli/resume.test.ts': ['base/wait-words.ts: host declare-dead'],
  'test/server/http/hook-recovery.test.ts': ['core/hook/messages.ts: release'],
  'test/cli/first-guesses.test.ts': [
    'cli/advice/router-address.ts: release',
    'cli/commands/release.ts: release',
    'cli/commands/vm.ts: vm set',
    'cli/commands/vm.ts: vm move',
    'cli/commands/vm.ts: vm delete',
  ],
  'test/config-files/host-token.integration.test.ts': ['core/engine/scope/host-token.ts: vm move'],
  'test/config-files/vm-run.integration.test.ts': ['../config/vm-run.sh: release'],
  'test/cli/own-network.extended.test.ts': [
    'cli/advice/example-network.ts: network delete',
    'server/wiring/flag-conflicts.ts: release',
    'server/wiring/flag-conflicts.ts: network delete',
    'server/wiring/flag-conflicts.ts: network delete',
  ],
  'test/cli/status-check.extended.test.ts': ['cli/doctor/tokens.ts: token revoke'],
  'test/cli/journal-repair.integration.test.ts': [
    'core/store/journal/codec/format.ts: journal repair',
    'core/store/journal/folder.ts: journal repair',
    'core/store/journal/repair.ts: journal repair',
  ],
  'test/cli/exchange/whole-file.extended.test.ts': ['importer/checks/stored-devices.ts: allocation renew'],
  'test/cli/vm-changes.test.ts': ['cli/actions/declare-by-name.ts: vm set'],
  'test/cli/find-vm.test.ts': ['cli/actions/declare-by-name.ts: vm set'],
  'test/cli/nics.test.ts': ['cli/advice/loose-addresses.ts: release', 'cli/advice/loose-addresses.ts: vm set'],
  'test/libvirt/pins.integration.test.ts': ['features/hypervisors/dnsmasq/static-hosts.ts: vm set'],
  'test/features/clouds/service/realization/deletion.extended.test.ts': [
    'features/clouds/service/proposals/subnet-change.ts: network decommission',
    'features/clouds/service/realization/guard.ts: network decommission',
  ],
  'test/features/clouds/service/proposals/destructions.extended.test.ts': [
    'features/ipam/transfer/restore-networks.ts: network delete',
  ],
};

/** The destructive advice that no test follows, because only an installed server prints it. Each command names one host, node, or token. */
export const NOT_FOLLOWED: readonly string[] = [
  'cli/commands/operate/cluster-invite.ts: token revoke',
  'cli/setup/server/join/join.ts: cluster remove-node',
  'cli/setup/server/node/undo.ts: cluster remove-node',
  'cli/setup/server/restore/next-steps.ts: host declare-dead',
];
