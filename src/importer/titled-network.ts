import { addressIn, networkIn, prefixLengthIn } from '../input/spelling.ts';
import type { InputTable } from '../input/table.ts';
import { formatCidr } from '../net/cidr.ts';
import type { ImpliedNetwork } from './file-rows.ts';

export type TitledNetwork = Pick<ImpliedNetwork, 'cidr' | 'gateway'>;

const CIDR = /(?<![\w.:])(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f]{1,4}:[\da-f:]{1,38}) ?\/ ?[\d.]{0,14}\d/i;
/** Matches a CIDR in the name of a sheet, such as `10.0.1.0_24`. Such a name cannot contain a slash. */
const SHEET_CIDR = /(\d+\.\d+\.\d+\.0*\d+)[ _-]+(\d\d?)$/;

/**
 * The one network that the rows above a header or the name of a sheet describe: `Office (10.0.1.0/24)`, or rows such as
 * `Network, 10.0.1.0`, `Netmask, 255.255.255.0`, and `Gateway, 10.0.1.1`.
 */
export function titledNetworkOf({
  titles,
  sheet = '',
}: Pick<InputTable, 'titles' | 'sheet'>): TitledNetwork | undefined {
  const text = titles.map(({ cells }) => cells.filter((cell) => cell !== '').join(' ')).join('\n');
  const after = (label: string) =>
    new RegExp(String.raw`(?:${label})(?: address)?[ :=]{1,5}([\da-f.:/]*[\da-f:])`, 'i').exec(text)?.[1];
  const length = prefixLengthIn(after('mask') ?? '');
  const candidates = [
    text.match(new RegExp(CIDR, 'gi')) ?? [],
    [`${after('network|subnet') ?? ''}/${length ?? ''}`],
    [SHEET_CIDR.exec(sheet)?.slice(1).join('/') ?? ''],
  ].map((texts) => texts.flatMap((each) => networkIn(each) ?? []));
  const cidrs = candidates.find((some) => some.length > 0) ?? [];
  const [cidr] = cidrs;
  if (!cidr || new Set(cidrs.map(formatCidr)).size > 1) return undefined;
  return { cidr, gateway: addressIn(after('gateway|router|\\bgw') ?? '') };
}
