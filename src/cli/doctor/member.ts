// Checks that a node's etcd member still has its program and its address. A member that is already running can hide the loss of either.
import { isIP, SocketAddress } from 'node:net';
import { parseHostPort } from '../../config/cluster-file.ts';
import type { MemberSettings } from '../../config/member-settings.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { etcdVersionOf, SERVICE_PATH } from '../setup/server/node/etcd.ts';
import { type Diagnosis, warning } from './diagnosis.ts';

export async function checkOwnMember({ binary, file }: MemberSettings, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  return [...(await checkProgram(binary, env)), ...checkAddress(parseHostPort(file.raft_addr)?.host ?? '')];
}

async function checkProgram(binary: string, { PATH }: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  if ((await etcdVersionOf(binary, PATH ? `${PATH}:${SERVICE_PATH}` : SERVICE_PATH)) !== undefined) return [];
  const remedy =
    binary === 'etcd' ? 'apt install etcd-server' : 'install it, or correct --etcd-binary or IPPOOL_ETCD_BINARY';
  return [
    warning('This node', `the program ${binary} does not run, so the next start of the service will fail`, remedy),
  ];
}

function checkAddress(host: string): Diagnosis[] {
  if (isIP(host) === 0) return [];
  const { address } = new SocketAddress({ address: host, family: isIP(host) === 6 ? 'ipv6' : 'ipv4' });
  if (/^(?:127\.|::1?$|0\.0\.0\.0$)/.test(address) || readOwnAddresses().some(({ ip }) => ip === address)) return [];
  return [
    warning(
      'This node',
      `the cluster knows it by the address ${host}, which this machine does not have`,
      `give the machine ${host} again. To change the address, take the node out and let it join again; see docs/guides/changed-addresses.md`,
    ),
  ];
}
