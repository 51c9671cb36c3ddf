// Reads the IPv4 firewall of this host, in a form that iptables, nft, and ipset can load again.
import { DNS_TABLE_PREFIX } from '../../../features/hypervisors/dnsmasq/dns-rules.ts';
import { readTextIfExists } from '../../setup/files.ts';
import type { Programs } from '../../setup/programs.ts';

/** A part of the firewall: its rules as `text`, and the command that loads them from standard input. */
export interface Dump {
  readonly command: readonly string[];
  readonly text: string;
}

/** The command uses `cat`, because nft needs a real pipe as its input, and Node.js gives a child process a socket. */
const LOAD_NFT: readonly string[] = ['sh', '-c', 'cat | nft -f -'];
/** Matches the text that nft prints for an iptables extension. nft cannot load such rules again. */
const EXTENSION = /managed by iptables-nft|\bxt (?:match|target) /;

/** Reads the tables of nftables and of both variants of iptables, all of which the kernel applies. @throws Error if one cannot be read */
export async function readRules(programs: Programs): Promise<Dump[]> {
  const dumps = [...(await readLegacy(programs)), ...(await readNftables(programs))];
  if (!dumps.some(({ text }) => text.includes('--match-set'))) return dumps;
  return [{ command: ['ipset', 'restore'], text: await programs.run('ipset', 'save') }, ...dumps];
}

/** Returns all rules as one text, which is empty if they cannot be read. */
export async function readRulesText(programs: Programs): Promise<string> {
  return rulesTextOf(await readRules(programs).catch(() => []));
}

export function rulesTextOf(dumps: readonly Dump[]): string {
  return dumps.map(({ text }) => text).join('\n');
}

/** Whether any rule or policy stops a packet. Names do not count, because a disabled ufw leaves chains such as `ufw-reject-input`. */
export function mayBlock(rules: string): boolean {
  return /(?<![\w-])(?:drop|reject|queue|nfqueue)(?![\w-])/i.test(rules);
}

async function readLegacy(programs: Programs): Promise<Dump[]> {
  if (!readTextIfExists('/proc/net/ip_tables_names')) return [];
  return [{ command: ['iptables-legacy-restore', '--wait'], text: await programs.run('iptables-legacy-save') }];
}

async function readNftables(programs: Programs): Promise<Dump[]> {
  const saved = programs.find('iptables-nft-save') ? (await programs.attempt('iptables-nft-save')).stdout : '';
  const ofIptables = (text: string) => ({ command: ['iptables-nft-restore'], text });
  if (!programs.find('nft')) return saved === '' ? [] : [ofIptables(saved)];
  const dumps: Dump[] = [];
  const tables = (await programs.run('nft', 'list', 'tables')).matchAll(/^table (ip|inet) (\S+)$/gm);
  for (const [, family = '', name = ''] of tables) {
    // Our own table drops nothing that guests send, and must not pass for a firewall.
    if (name.startsWith(DNS_TABLE_PREFIX)) continue;
    const { isSuccess, stdout, stderr } = await programs.attempt('nft', 'list', 'table', family, name);
    if (!isSuccess) throw new Error(`nft cannot list the table ${name}: ${stderr.trim()}`);
    const section = saved.split(/^(?=\*)/m).find((each) => family === 'ip' && each.startsWith(`*${name}\n`));
    if (section !== undefined && EXTENSION.test(stderr + stdout)) dumps.push(ofIptables(section));
    // Remove the owner flag, which firewalld sets: the kernel would delete such a table as soon as the loading process exits.
    else dumps.push({ command: LOAD_NFT, text: stdout.replace(/^\tflags owner.*\n/m, '') });
  }
  return dumps;
}
