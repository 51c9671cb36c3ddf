import { IGNORE } from '../formats/columns.ts';
import { fileError, quotedExcerpt } from '../../base/input/file-error.ts';
import type { StaticHost, StaticHosts } from '../formats/hosts/static-hosts.ts';
import type { Mention } from '../formats/mentions.ts';
import { addressIn, parseLooseMac, withoutPadding } from '../formats/spelling.ts';
import { rangesInUnreadCell } from '../formats/unread-cell.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { choiceError } from '../columns/choices.ts';
import { type Converted, FileRows } from './file-rows.ts';
import { aliasesAmong } from './further-names.ts';
import type { ReadOptions } from './table-rows.ts';

/**
 * Converts the static hosts of a DHCP server or a hosts file to requests. The name of a host need not be the ID of its VM, so it
 * becomes the owner only with `--map name=vm_id`.
 *
 * @throws PoolError `import_refused` if there is nothing to import, `usage`
 */
export function rowsOfHosts(
  { hosts, networks, skipped }: StaticHosts,
  gateways: readonly Mention[],
  options: ReadOptions,
): FileRows {
  const { file, choices, warn } = options;
  if (choices.columns.some(({ column, field }) => column !== 'name' || (field !== 'vm_id' && field !== IGNORE))) {
    throw choiceError('map', `can only be name=vm_id or name=${IGNORE} here: ${file} is not a table`);
  }
  if (hosts.length + networks.length + skipped.length === 0) throw fileError(file, 'has no static hosts or subnets');
  const isOwner = choices.columns.some(({ field }) => field === 'vm_id');
  const rows = new FileRows();
  rows.mention(gateways);
  for (const network of networks) rows.imply({ ...network, gateway: addressIn(network.gateway ?? '') });
  for (const { line, reason, leased } of skipped) {
    if (leased) rows.addDynamicRange(line, leased, reason);
    else rows.add('allocations', line, { skipped: reason });
  }
  for (const host of hosts) rows.add('allocations', host.line, requestOf(host, isOwner ? host.name : undefined));
  if (choices.columns.length === 0 && hosts.some(({ name }) => name !== undefined)) {
    warn('These addresses belong to no VM. If the names of the hosts are the IDs of your VMs, add --map name=vm_id');
  }
  return rows;
}

function requestOf(
  { ip: text, mac, name, hostname = name, otherNames = [], unread = [] }: StaticHost,
  vm_id?: string,
): Converted {
  const ip = addressIn(text.split('/')[0] ?? '');
  const prefix = text.includes('/') ? text : undefined;
  if (ip === undefined || (prefix !== undefined && !parseCidr(prefix))) {
    return { invalid: `${quotedExcerpt(text)} is not an IP address`, field: 'ip', used: rangesInUnreadCell(text) };
  }
  const changes = [
    ...(withoutPadding(text) === text ? [] : [`${text} is read as decimal`]),
    ...(unread.length === 0
      ? []
      : [`without ${quotedExcerpt(unread.join(' '))}: only DNS names and the first MAC are read`]),
  ];
  const aliases = aliasesAmong(otherNames, changes);
  return { item: { ip, prefix, vm_id, hostname, aliases, mac: mac && (parseLooseMac(mac) ?? mac) }, changes };
}
