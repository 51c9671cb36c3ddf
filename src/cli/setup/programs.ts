import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type ProgramResult, runProgram } from '../../base/linux/program.ts';
import { setupRefusal } from './steps.ts';

const PACKAGES = {
  apparmor_parser: 'apparmor',
  bridge: 'iproute2',
  cp: 'coreutils',
  curl: 'curl',
  dnsmasq: 'dnsmasq-base',
  'firewall-cmd': 'firewalld',
  ip: 'iproute2',
  ipset: 'ipset',
  iptables: 'iptables',
  'iptables-legacy': 'iptables',
  'iptables-legacy-save': 'iptables',
  'iptables-nft': 'iptables',
  'iptables-nft-save': 'iptables',
  journalctl: 'systemd',
  'lxc-attach': 'lxc-pve',
  nft: 'nftables',
  nsenter: 'util-linux',
  'ovs-vsctl': 'openvswitch-switch',
  pct: 'proxmox-ve',
  pvesm: 'proxmox-ve',
  qm: 'proxmox-ve',
  resolvectl: 'systemd-resolved',
  restorecon: 'policycoreutils',
  sh: 'dash',
  ss: 'iproute2',
  stat: 'coreutils',
  sync: 'coreutils',
  systemctl: 'systemd',
  'systemd-run': 'systemd',
  tar: 'tar',
  virsh: 'libvirt-clients',
} as const;
type Program = keyof typeof PACKAGES;

/** The time limit for any program. It is longer than the time that systemd waits for ippool.service to start. */
export const PROGRAM_TIMEOUT_MS = 360_000;

/** Finds and runs the external programs that setup and doctor need. */
export class Programs {
  /** The environment of the programs. Its PATH includes the sbin folders, which `su` leaves out. */
  readonly environment: { readonly PATH: string };

  constructor({ PATH = '/usr/bin:/bin' }: NodeJS.ProcessEnv) {
    this.environment = { PATH: `${PATH}:/usr/sbin:/sbin` };
  }

  /** @returns its path; undefined if it is not installed */
  find(program: Program): string | undefined {
    const paths = this.environment.PATH.split(delimiter).map((folder) => join(folder, program));
    return paths.find((each) => existsSync(each));
  }

  /** @returns its path @throws PoolError if it is not installed */
  require(program: Program): string {
    const path = this.find(program);
    if (path === undefined) throw setupRefusal(`${program} is not installed. Install the package ${PACKAGES[program]}`);
    return path;
  }

  attempt(program: Program, ...args: readonly string[]): Promise<ProgramResult> {
    const { environment } = this;
    const signal = AbortSignal.timeout(PROGRAM_TIMEOUT_MS);
    return runProgram({ program, args, package: PACKAGES[program], environment, signal });
  }

  /** @returns its output @throws PoolError if it fails */
  async run(program: Program, ...args: readonly string[]): Promise<string> {
    const { isSuccess, stdout, stderr } = await this.attempt(program, ...args);
    if (!isSuccess) throw setupRefusal(`${program} ${args.join(' ')} failed: ${stderr.trim()}`);
    return stdout;
  }
}
