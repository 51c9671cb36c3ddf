// Starts and deletes VMs with the commands of the README and of the page for programs. The tests know only the addresses with which the
// guests have booted: no two guests may share one, and the pool must have exactly those.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { discard, evidenceFolder } from '../support/evidence.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { pageText, shellBlocks } from '../support/page.ts';
import { missingTools } from '../support/programs/tools.ts';
import { MAIN, type Server, startServer } from '../support/server.ts';

const PAGE = 'docs/start/own-program.md';
const commandsOf = (page: string, heading: string, language?: 'shell') => shellBlocks(page, heading, language).flat();

/** Without it, the hook would write to this machine's own folder. */
const HOOK_SETTINGS = 'export IPPOOL_RUN_DIR="$HOME/.ippool-hook"';
const [HOOK_START, HOOK_DESTROY] = commandsOf('README.md', '## In production');
const [MAKE_FOLDER] = commandsOf(PAGE, '## Start ippool');
const [LIST] = commandsOf(PAGE, '## Send the list');
const [OFFER] = commandsOf(PAGE, '### Or send an offer');
const [ALLOCATE] = commandsOf(PAGE, '## Allocate');
const [RELEASE] = commandsOf(PAGE, '## Release');
const [CREATE_ADMIN, CREATE_HOST_TOKEN] = commandsOf(PAGE, '## Which token', 'shell');
const [ADD_IPV6_NETWORK] = /ippool network add [^`]*/.exec(pageText(PAGE))!;

/** The commands for a VM. `start` prints the guest's addresses in its last line. */
interface Recipe {
  start(vm: string, networks: string[]): string;
  delete(vm: string): string;
}

const HOOK: Recipe = {
  start: (vm, networks) => `${HOOK_SETTINGS}
    export IPPOOL_VM_NETWORK=${networks.join()}
    ${HOOK_START.replace('vm-2', vm)} && echo $IP $IP_2`,
  delete: (vm) => `${HOOK_SETTINGS}\n${HOOK_DESTROY.replace('vm-2', vm)}`,
};

function ownProgram(beforeStart: string): Recipe {
  const allocate = (vm: string, networks: string[]) =>
    ALLOCATE.replaceAll('web1', vm).replace('["default"]', JSON.stringify(networks));
  return {
    start: (vm, networks) =>
      `${beforeStart} && ${allocate(vm, networks)} && echo && jq -r '[.addresses[].ip] | join(" ")' vms/${vm}.json`,
    delete: (vm) => RELEASE.replaceAll('web1', vm),
  };
}

/** A server, and a host with its guests. */
class Site {
  readonly #folder = evidenceFolder('ippool-recipe-');
  readonly #data = join(this.#folder, 'ippool-data');
  readonly #guests = new Map<string, string[]>();
  readonly #recipe: Recipe;
  #server!: Server;
  #adminToken = '';
  #hostToken = '';

  private constructor(recipe: Recipe) {
    this.#recipe = recipe;
  }

  static async make(t: TestContext, recipe: Recipe): Promise<Site> {
    const site = new Site(recipe);
    site.#server = await startServer({ args: ['--data', site.#data] });
    t.after(async () => {
      await site.#server.kill('SIGKILL');
      discard(site.#folder);
    });
    symlinkSync(fileURLToPath(new URL('../../config', import.meta.url)), join(site.#folder, 'config'));
    site.run(MAKE_FOLDER);
    return site;
  }

  /** Runs commands as the host, whose token goes with every request. Returns the last line of their output, or throws. */
  run(commands: string): string {
    const { url } = this.#server;
    const script = `ippool() { node "$MAIN" "$@"; }
      curl() { command curl -sS \${IPPOOL_TOKEN:+-H "Authorization: Bearer $IPPOOL_TOKEN"} "$@"; }
      ${commands.replaceAll('http://127.0.0.1:8080', url)}`;
    const env = {
      MAIN,
      PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
      HOME: this.#folder,
      IPPOOL_SERVER: url,
      IPPOOL_URL: url,
      ...(this.#hostToken && { IPPOOL_TOKEN: this.#hostToken, IPPOOL_HYPERVISOR: 'hv1' }),
    };

    const options = { cwd: this.#folder, env, encoding: 'utf8', timeout: LIMIT_MS } as const;
    const { status, stdout, stderr } = spawnSync('bash', ['-c', script], options);
    assert.equal(status, 0, `${commands}\n${stdout}${stderr}`);
    return stdout.trim().split('\n').at(-1)!;
  }

  createTokens(): void {
    const secrets = this.run(`${CREATE_ADMIN}; echo $IPPOOL_TOKEN $(${CREATE_HOST_TOKEN})`);
    [this.#adminToken, this.#hostToken] = secrets.split(' ');
    assert.match(this.#hostToken, /^ipp_/);
  }

  start(vm: string, networks: string[]): void {
    const addresses = this.run(this.#recipe.start(vm, networks)).split(' ');
    assert.equal(addresses.length, networks.length);
    assert.deepEqual(addresses, this.#guests.get(vm) ?? addresses, `${vm} has other addresses than before`);
    this.#guests.set(vm, addresses);

    const all = [...this.#guests.values()].flat();
    assert.equal(new Set(all).size, all.length, `two guests share an address: ${JSON.stringify([...this.#guests])}`);
  }

  /** @param commands by default, those of the recipe */
  delete(vm: string, commands = this.#recipe.delete(vm)): void {
    this.#guests.delete(vm);
    this.run(commands);
  }

  async restart(): Promise<void> {
    await this.#server.kill('SIGKILL');
    await this.#serveAgain();
  }

  async loseData(): Promise<void> {
    await this.#server.kill('SIGKILL');
    rmSync(this.#data, { recursive: true });
    await this.#serveAgain();
  }

  async #serveAgain(): Promise<void> {
    this.#server = await startServer({ args: ['--data', this.#data], port: Number(new URL(this.#server.url).port) });
  }

  async assertPoolMatchesGuests(): Promise<void> {
    const headers = { Authorization: `Bearer ${this.#adminToken}`, Connection: 'close' };
    const allocations = await (await fetch(`${this.#server.url}/api/v1/allocations`, { headers })).json();
    const expected = [...this.#guests].flatMap(([vm, addresses]) => addresses.map((ip) => `${vm} ${ip}`));
    assert.deepEqual(allocations.map(({ vm_id, ip }) => `${vm_id} ${ip}`).sort(), expected.sort());
  }
}

const CASES = [
  { name: "the README's recipe", recipe: HOOK, hasToken: false },
  { name: "the README's recipe with an --own token", recipe: HOOK, hasToken: true },
  { name: 'a program that sends lists with an --own token', recipe: ownProgram(LIST), hasToken: true },
  { name: 'a program that sends offers', recipe: ownProgram(OFFER), hasToken: false },
];
const NETWORKS = { first: ['default'], second: ['v6'], dual: ['default', 'v6'] };

describe('the recipes that users copy', { skip: missingTools({ bash: 'bash', curl: 'curl', jq: 'jq' }) }, () => {
  for (const { name, recipe, hasToken } of CASES) {
    it(`${name} neither leaks nor shares in a second network, with dual stack, after a restart, or after a loss`, async (t) => {
      const site = await Site.make(t, recipe);
      const setUp = () => {
        site.run(ADD_IPV6_NETWORK);
        if (hasToken) site.createTokens();
      };
      const startAll = (round: string) => {
        for (const [kind, networks] of Object.entries(NETWORKS)) site.start(`${kind}-${round}`, networks);
      };
      const deleteAll = (round: string) => {
        for (const kind of Object.keys(NETWORKS)) site.delete(`${kind}-${round}`);
      };

      setUp();
      startAll('old');
      await site.restart();
      startAll('brief');
      site.start('dual-old', NETWORKS.dual);
      deleteAll('brief');
      await site.assertPoolMatchesGuests();

      // The second network and the tokens are lost too, so new VMs wait until the host's addresses can come back.
      await site.loseData();
      assert.throws(() => site.start('early', NETWORKS.first), /No network contains fd00:1::/);
      setUp();
      site.start('early', NETWORKS.first);
      startAll('new');
      await site.assertPoolMatchesGuests();

      deleteAll('old');
      deleteAll('new');
      site.delete('early');
      await site.assertPoolMatchesGuests();
    });
  }

  it("the README's release frees all addresses of a VM, and the lists end the leak of a skipped release", async (t) => {
    const site = await Site.make(t, ownProgram(LIST));
    site.run(ADD_IPV6_NETWORK);
    for (const vm of ['vm-1', 'crashed', 'kept']) site.start(vm, NETWORKS.dual);

    const [release] = /^curl -X DELETE .*/m.exec(pageText('README.md'))!;
    site.delete('vm-1', `rm vms/vm-1.json; ${release}`);
    await site.assertPoolMatchesGuests();

    const listWithoutGrace = LIST.replace('complete:true', '$&,grace_seconds:0');
    site.delete('crashed', `rm vms/crashed.json; ${listWithoutGrace}; ${listWithoutGrace}`);
    await site.assertPoolMatchesGuests();

    // An empty list would release every VM.
    const listTwice = `${listWithoutGrace}; ${listWithoutGrace}`;
    assert.throws(() => site.run(`mv vms volume; ${listTwice}`), /ls: /);
    assert.throws(() => site.run(`mkdir vms; ${listTwice}`), /ls: /);
    site.run(`rmdir vms; ln -s volume vms; ${listTwice}`);
    await site.assertPoolMatchesGuests();
  });
});
