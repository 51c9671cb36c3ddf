// A session with the command line, and the shape of what each command prints into a pipe.
import { writeFileSync } from 'node:fs';
import type { Result, Run } from './terminal.ts';
import { type Types, typesOf } from './types.ts';

/** Runs commands and notes their exit codes and output. */
class Session {
  readonly results: Record<string, object> = {};
  readonly types: Record<string, Types> = {};
  readonly #run: Run;
  readonly #values: Map<string, string>;

  constructor(run: Run, values: Map<string, string>) {
    this.#run = run;
    this.#values = values;
  }

  /** Notes the headings of tables and the labels of details, but no sentences. */
  async text(...lines: string[]): Promise<void> {
    for (const line of lines) await this.#note(line, shapeOf);
  }

  /** Notes a list as a table, as CSV, and as JSON. */
  async list(...lines: string[]): Promise<void> {
    for (const line of lines) {
      await this.text(line);
      await this.csv(`${line} -o csv`);
      await this.json(line);
    }
  }

  async json(...lines: string[]): Promise<void> {
    for (const line of lines) {
      await this.#note(`${line} --json`, (text) => {
        const value = JSON.parse(text) as object;
        this.types[`${line} --json`] = typesOf(value);
        return jsonShapeOf(value);
      });
    }
  }

  async csv(...lines: string[]): Promise<void> {
    for (const line of lines) await this.#note(line, (text) => ({ columns: text.split(/\r?\n/)[0]?.split(',') }));
  }

  async exact(...lines: string[]): Promise<void> {
    for (const line of lines) await this.#note(line, (stdout) => ({ stdout }));
  }

  /** Notes the exit code of a command that must fail, and with `--json` its error. */
  async failure(...lines: string[]): Promise<void> {
    for (const line of lines) {
      const { exit, stdout, stderr } = await this.#execute(line);
      const error = stderr.startsWith('{') ? (JSON.parse(stderr) as { code: string }) : undefined;
      if (exit === 0) console.warn(`ippool ${line} did not fail`);
      else this.results[line] = { exit, code: error?.code, fields: error && Object.keys(error), ...shapeOf(stdout) };
    }
  }

  /** Lets later commands use the first line that this one prints as `$NAME`. */
  async define(name: string, line: string): Promise<void> {
    this.#values.set(name, (await this.#execute(line)).stdout.split('\n')[0] ?? '');
  }

  /** A command that fails is left out, because an earlier release may not have it. */
  async #note(line: string, describe: (stdout: string) => object): Promise<void> {
    const { exit, stdout, stderr } = await this.#execute(line);
    if (exit === 0 || (exit === 1 && stderr === '')) this.results[line] = { exit, ...describe(stdout) };
    else console.warn(`ippool ${line} exited with ${exit}: ${stderr.trim()}`);
  }

  #execute(line: string): Promise<Result> {
    if (line in this.results) throw new Error(`The session runs ${line} twice, which would overwrite its result`);
    return this.#run(line.replaceAll(/\$([A-Z]+)/g, (text, name: string) => this.#values.get(name) ?? text));
  }
}

function jsonShapeOf(value: object) {
  if (!Array.isArray(value)) return { fields: Object.keys(value) };
  return { items: [...new Set(value.flatMap((item: object) => Object.keys(item)))] };
}

const HEADING = /^[A-Z%][\w %/()-]*$/;

function shapeOf(stdout: string) {
  const lines = stdout.split('\n');
  const rows = lines.map((line) => line.trim().split(/ {2,}/));
  const [columns, second] = rows.filter((cells) => cells.length > 1 && cells.every((cell) => HEADING.test(cell)));
  const labels = lines.flatMap((line) => /^ {2}([A-Z][\w -]*): /.exec(line)?.[1] ?? []);
  return { columns, second: second && { columns: second }, labels: labels.length > 0 ? labels : undefined };
}

/**
 * Needs an empty server at `url` and IPPOOL_SERVER, and writes files into the working directory.
 *
 * @param paths what else is read, for its types, once the server has all kinds of data
 */
export async function outputOf(run: Run, url: string, paths: readonly string[]) {
  const session = new Session(run, new Map(Object.entries({ SERVER: url, FOLDER: process.cwd() })));
  for (const part of [addresses, networks, planning, discovery, operation, failures, largeCounts]) await part(session);
  for (const path of paths) {
    const response = await fetch(url + path);
    const isJson = response.ok && response.headers.get('Content-Type')?.startsWith('application/json') === true;
    if (isJson) session.types[`GET ${path}`] = typesOf(await response.json());
    else await response.body?.cancel(); // it may be an endless stream
  }
  await tokens(session);
  return { output: session.results, types: session.types };
}

async function addresses(ippool: Session) {
  writeFileSync('vms.csv', 'vm_id\nvm-8\nvm-9\n');
  writeFileSync('live.txt', 'vm-1\nvm-2\nvm-7\n');
  await ippool.text('allocate --vm vm-1 -H web -t a,b -d first --mac auto -T 1h', 'allocate --from vms.csv');
  await ippool.text('allocate -k 2 --separate');
  await ippool.exact('allocate --vm=vm-2 --ip 172.16.0.20 -q', 'allocate --network-id default --vm vm-2 --quiet');
  await ippool.json('allocate --vm vm-3 --ip 172.16.0.30', 'allocation show 172.16.0.30', 'address 172.16.0.30');
  await ippool.text('allocation edit 172.16.0.20 -d second', 'allocation renew 172.16.0.20 --ttl 1h');
  await ippool.text('allocation show 172.16.0.2', 'address 172.16.0.20', 'search vm-1', 'release 172.16.0.30');
  await ippool.text('list -o wide');
  await ippool.json('search vm-1');
  await ippool.list('list', 'history 172.16.0.30', 'reconcile --live live.txt --vm-prefix vm-');
}

async function networks(ippool: Session) {
  await ippool.text(
    'network add 10.0.0.0/16 --name site --container',
    'network carve site --length 24 --name web',
    'network carve site --length 24 -k 2',
    'network add 10.1.0.0/24 --name old --gateway 10.1.0.1',
    'network add 10.2.0.0/24 --name new',
    'network add 10.0.8.0/26 --name small',
    'allocate -n small -k 62',
    'allocate -n old --vm vm-old',
    'network update web -d shop',
    'network show web',
    'network show site',
    'network forecast default',
    'network split web --length 25 --dry-run',
    'network resize old --cidr 10.1.0.0/23 --dry-run',
    'network move new --to blue --dry-run',
    'pool add vip -n web --range 10.0.0.240-10.0.0.249',
    'reservation add 10.0.0.10-10.0.0.20 -n web --reason printers',
    'account set aws:123456789012 --name shop',
  );
  await ippool.json('network show web', 'network forecast default');
  await ippool.list(
    'network list',
    'network tree',
    'network blocks site',
    'pool list -n web',
    'reservation list -n web',
  );
  await ippool.list('account list', 'stats', 'stats default --free', 'report', 'check --severity info');
}

async function planning(ippool: Session) {
  writeFileSync(
    'plan.json',
    JSON.stringify({ supernet: '10.50.0.0/16', requirements: [{ name: 'db', min_hosts: 50 }] }),
  );
  await ippool.text('plan plan.json', 'plan plan.json --save', 'renumber start old --to new', 'renumber show old');
  await ippool.list('plan list', 'renumber list', 'renumber addresses old', 'recommendation list');
  await ippool.define('PLAN', 'plan list -o name');
  await ippool.text('plan show $PLAN', 'plan apply $PLAN');
}

async function discovery(ippool: Session) {
  writeFileSync('dnsmasq.leases', '0 52:54:00:00:00:01 172.16.0.99 stray *\n');
  await ippool.text(
    'provider types',
    'provider add lab --type fake --set subnets=3',
    'provider test lab',
    'provider sync lab',
    'provider limits lab --per-hour 20',
    'observe --name dhcp dnsmasq.leases',
    'drift summary',
  );
  await ippool.list('provider list', 'provider syncs lab', 'resource list', 'drift list');
  await ippool.define('DRIFT', 'drift list --provider lab -o name');
  await ippool.define('SUBNET', 'resource list --kind subnet --provider lab -o name');
  await ippool.define('VPC', 'resource list --kind network --provider lab -o name');
  await ippool.text(
    'drift show $DRIFT',
    'mapping set $VPC --to-vrf lab',
    'drift import --provider lab',
    'drift import --provider lab --apply',
    'rule set labs --tag env=lab --severity info',
    'policy set deletions --kind delete_subnet --approvals two',
    'provider freeze lab --reason test',
    'proposal add $SUBNET --kind tag_subnet --tag team=web --apply',
  );
  await ippool.list('link list', 'mapping list', 'rule list', 'policy list', 'proposal list', 'provider freezes');
  await ippool.define('PROPOSAL', 'proposal list -o name');
  await ippool.text('proposal show $PROPOSAL');
}

async function operation(ippool: Session) {
  writeFileSync('import.csv', 'network,ip,vm_id\n172.16.0.0/24,172.16.0.77,vm-77\n');
  await ippool.text('import import.csv', 'tenant set acme --vrf green', 'webhook add $SERVER/hook');
  await ippool.define('WEBHOOK', 'webhook list -o name');
  await ippool.list('tenant list', 'webhook list', 'webhook failed $WEBHOOK', 'audit', 'job list', 'verify --online');
  await ippool.csv('export --format csv');
  await ippool.json('version');
}

async function failures(ippool: Session) {
  await ippool.failure(
    'no-such-command',
    'list --no-such-flag',
    '--json network show no-such-network',
    'allocate --ip no-address --json',
    'allocate -n small --json',
    'list --server unix:$FOLDER/no.sock --json',
    'network show web --db no-such-folder --json',
  );
}

/** Counts above 2^53, which a JSON number cannot hold exactly. */
async function largeCounts(ippool: Session) {
  await ippool.text(
    'network add fd00::/32 --name site6 --container',
    'network add fd00:0:1::/48 --name v6',
    'allocate -n v6 --vm router --prefix-length 56',
  );
  await ippool.json('network show v6', 'network show site6', 'network forecast v6', 'stats v6 --free', 'list -n v6');
  // The session has run these lists before, and each line may appear only once.
  await ippool.json(...['report', 'stats', 'network tree', 'check'].map((line) => `${line} --server $SERVER`));
}

/** Comes last, because the server requires a token once it has one. */
async function tokens(ippool: Session) {
  await ippool.define('TOKEN', 'token create anna --role admin -q');
  await ippool.text('token create hv-7 --role allocator --token $TOKEN', 'token rotate hv-7 --token $TOKEN');
  await ippool.list('token list --token $TOKEN');
  await ippool.failure('network show default --json');
}
