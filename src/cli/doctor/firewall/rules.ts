// Reads the IPv4 firewall of this host, in the form in which its programs load it.
import { textOf } from '../../setup/files.ts';
import type { Programs } from '../../setup/programs.ts';

/** A part of the firewall, as the input of a command. */
export interface Dump {
  readonly command: readonly string[];
  readonly text: string;
}

/** nft needs a real pipe, and Node gives its children sockets. */
const LOAD_NFT: readonly string[] = ['sh', '-c', 'cat | nft -f -'];
/** What nft prints for an extension of iptables, and cannot load again. */
const EXTENSION = /managed by iptables-nft|\bxt (?:match|target) /;

/** The tables of nftables and of both variants of iptables, which the kernel applies side by side. @throws Error if one cannot be read */
export async function readRules(programs: Programs): Promise<Dump[]> {
  const dumps = [...(await readLegacy(programs)), ...(await readNftables(programs))];
  if (!dumps.some(({ text }) => text.includes('--match-set'))) return dumps;
  return [{ command: ['ipset', 'restore'], text: await programs.run('ipset', 'save') }, ...dumps];
}

async function readLegacy(programs: Programs): Promise<Dump[]> {
  if (!textOf('/proc/net/ip_tables_names')) return [];
  return [{ command: ['iptables-legacy-restore', '--wait'], text: await programs.run('iptables-legacy-save') }];
}

async function readNftables(programs: Programs): Promise<Dump[]> {
  const saved = programs.find('iptables-nft-save') ? (await programs.attempt('iptables-nft-save')).stdout : '';
  const ofIptables = (text: string) => ({ command: ['iptables-nft-restore'], text });
  if (!programs.find('nft')) return saved === '' ? [] : [ofIptables(saved)];
  const dumps: Dump[] = [];
  const tables = (await programs.run('nft', 'list', 'tables')).matchAll(/^table (ip|inet) (\S+)$/gm);
  for (const [, family = '', name = ''] of tables) {
    const { isSuccess, stdout, stderr } = await programs.attempt('nft', 'list', 'table', family, name);
    if (!isSuccess) throw new Error(`nft cannot list the table ${name}: ${stderr.trim()}`);
    const section = saved.split(/^(?=\*)/m).find((each) => family === 'ip' && each.startsWith(`*${name}\n`));
    if (section !== undefined && EXTENSION.test(stderr + stdout)) dumps.push(ofIptables(section));
    // A table with an owner, such as that of firewalld, would end with the process that loads it.
    else dumps.push({ command: LOAD_NFT, text: stdout.replace(/^\tflags owner.*\n/m, '') });
  }
  return dumps;
}
