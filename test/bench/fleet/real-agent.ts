import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Host } from './stand-in.ts';

/** `ippool agent`, which writes the files for a dnsmasq that does not run. */
export class RealAgent {
  readonly #child: ChildProcess;
  readonly #exit: Promise<unknown>;
  readonly #names: string;
  readonly #kill = () => this.#child.kill('SIGKILL');
  /** The files of names, by the address that they begin with. */
  readonly #files = new Map<string, string>();

  constructor(build: string, url: string, { name, token }: Host, folder: string) {
    const args = [join(build, 'dist/main.js'), 'agent', '--server', url, '--host', name, '--dnsmasq', folder];
    this.#child = spawn(process.execPath, args, {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { PATH: process.env.PATH, IPPOOL_TOKEN: token },
    });
    this.#exit = once(this.#child, 'exit');
    this.#names = join(folder, 'hosts');
    process.once('exit', this.#kill);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Whether it has written a name. @param ip the first address of a /28 */
  serves(ip: string, name: string): boolean {
    if (this.#child.exitCode !== null) throw new Error(`An agent exited with ${this.#child.exitCode}`);
    if (!existsSync(this.#names)) return false;
    const file =
      this.#files.get(ip) ?? readdirSync(this.#names).find((each) => !each.startsWith('.') && each.includes(ip));
    if (file === undefined) return false;
    this.#files.set(ip, file);
    return readFileSync(join(this.#names, file), 'utf8').includes(`${name}.`);
  }

  /** How many names it has written. */
  countNames(): number {
    const files = readdirSync(this.#names).filter((file) => !file.startsWith('.'));
    return files.reduce((sum, file) => sum + readFileSync(join(this.#names, file), 'utf8').split('\n').length - 1, 0);
  }

  async stop(): Promise<void> {
    process.off('exit', this.#kill);
    this.#kill();
    await this.#exit;
  }
}
