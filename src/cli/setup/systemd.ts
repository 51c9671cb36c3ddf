import { existsSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readTextIfExists, rewriteFile, writeSetupFile } from './files.ts';
import { installedProgram, isPackaged, LOCAL, repointingSteps, withPackagePaths } from './installation.ts';
import type { Programs } from './programs.ts';
import { isReleasedUnit } from './outdated/released-units.ts';
import { setupRefusal, type SetupStep } from './steps.ts';

const FOLDER = '/etc/systemd/system';
const PACKAGE_FOLDER = '/usr/lib/systemd/system';
const HEADER = '# Installed by ippool setup, which overwrites and removes this file. Change it with systemctl edit.\n';

/** Whether systemd manages this host; see sd_booted(3). */
export function hasSystemd(): boolean {
  return existsSync('/run/systemd/system');
}

/**
 * A systemd unit, such as `ippool-dnsmasq@br0.service`. Its file comes from the Debian package, from setup, or from the user. In a file
 * that the user has written, only the paths of ippool are changed, unless it is an exact copy of a released unit.
 */
export class SystemdUnit {
  readonly name: string;
  /** The unit file in /etc, written by setup or by the user. It overrides the package's file. */
  readonly path: string;
  readonly #packagePath: string;
  /** A file that exists from a {@link pauseStep} until the next start, so that rerunning an interrupted command starts the unit again. */
  readonly #pauseMark: string;
  readonly #shipped: string;
  readonly #programs: Programs;

  /** @param shipped the text of the unit in config/ */
  constructor(name: string, shipped: string, programs: Programs) {
    const file = name.replace(/@.*\./, '@.');
    this.name = name;
    this.path = join(FOLDER, file);
    this.#packagePath = join(PACKAGE_FOLDER, file);
    this.#pauseMark = `/run/${name}.paused`;
    this.#shipped = shipped;
    this.#programs = programs;
  }

  /** Whether setup has written the unit file. */
  get isOurs(): boolean {
    return readTextIfExists(this.path)?.startsWith(HEADER) === true;
  }

  get isUsers(): boolean {
    return existsSync(this.path) && !this.isOurs;
  }

  /** Returns the text of the unit file with its drop-ins, as it is now or as it will be after {@link installSteps}. */
  text(when: 'now' | 'planned'): string {
    const main =
      (when === 'now' ? readTextIfExists(this.path) : this.#wantedFile()) ?? readTextIfExists(this.#packagePath);
    const text = [main, ...this.#dropIns().map(readTextIfExists)].join('\n');
    return when === 'planned' && isPackaged() ? withPackagePaths(text) : text;
  }

  /** Returns the state that `systemctl is-active` prints. A unit that keeps restarting is `activating`. */
  async state(): Promise<string> {
    return (await this.#programs.attempt('systemctl', 'is-active', this.name)).stdout.trim();
  }

  async isActive(): Promise<boolean> {
    return (await this.state()) === 'active';
  }

  /** Whether the unit is running or is meant to run, as opposed to having been stopped by the user. */
  async shouldRun(): Promise<boolean> {
    if (existsSync(this.#pauseMark)) return true;
    const state = await this.state();
    return state === 'active' || state === 'activating' || (state === 'failed' && (await this.isEnabled()));
  }

  /** Returns the milliseconds since the unit last became active, or NaN if systemd does not answer. */
  async activeForMs(): Promise<number> {
    const property = '--property=ActiveEnterTimestampMonotonic';
    const { stdout } = await this.#programs.attempt('systemctl', 'show', '--value', property, this.name);
    return Number(process.hrtime.bigint()) / 1e6 - Number.parseInt(stdout) / 1000;
  }

  async isEnabled(): Promise<boolean> {
    return (await this.#programs.attempt('systemctl', 'is-enabled', '--quiet', this.name)).isSuccess;
  }

  /** Returns what keeps systemd from starting an installed unit at boot, and the command that enables and starts the unit. */
  async obstacle(): Promise<{ readonly cause: string; readonly command: string } | undefined> {
    const state = (await this.#programs.attempt('systemctl', 'is-enabled', this.name)).stdout.trim();
    const cause = `${this.name} is ${state}`;
    const command = `systemctl enable --now ${this.name}`;
    if (state === 'masked') return { cause, command: `systemctl unmask ${this.name} && ${command}` };
    return state === 'disabled' ? { cause, command } : undefined;
  }

  /** Returns the last line that the unit's program has logged since the boot, or an empty string. */
  async lastMessage(): Promise<string> {
    const flags = ['--boot', '--quiet', '--lines=30', '--all', '--output=json', `--unit=${this.name}`];
    const lines = (await this.#programs.attempt('journalctl', ...flags)).stdout.split('\n').filter(Boolean);
    const entries = lines.map((line) => JSON.parse(line) as { _PID?: string; MESSAGE?: unknown });
    const messages = entries.flatMap(({ _PID, MESSAGE }) =>
      _PID !== '1' && typeof MESSAGE === 'string' ? MESSAGE : [],
    );
    // Skip indented lines, which belong to a stack trace, and the line that dnsmasq adds after the cause of its failure.
    return messages.findLast((message) => /^\S/.test(message) && message !== 'FAILED to start up') ?? '';
  }

  installSteps(): SetupStep[] {
    return [...this.#fileSteps(), ...this.#dropInSteps()];
  }

  #fileSteps(): SetupStep[] {
    const wanted = this.#wantedFile();
    if (readTextIfExists(this.path) === wanted) return [];
    if (wanted === undefined) {
      return [{ text: `Replace ${this.path} with the unit of the package`, run: () => this.#yieldToPackage() }];
    }
    const run = async () => {
      rewriteFile(this.path, wanted);
      await this.#systemctl('daemon-reload');
    };
    return [{ text: this.isUsers ? `Update ${this.path}` : `Install ${this.path}`, run }];
  }

  /** Like {@link installSteps}, but never creates a unit file that does not exist yet. */
  updateSteps(): SetupStep[] {
    return existsSync(this.path) ? this.installSteps() : this.#dropInSteps();
  }

  /**
   * Returns the steps that start the unit and then enable it, so a unit that fails to start is not enabled.
   *
   * @param isOutdated whether a running process must be restarted
   */
  async startSteps(isOutdated: boolean): Promise<SetupStep[]> {
    const isActive = await this.isActive();
    const isEnabled = await this.isEnabled();
    const enable = { text: `Enable ${this.name} at boot`, run: () => this.#systemctl('enable', this.name) };
    return [
      ...(isActive && !isOutdated ? [] : [this.launchStep(isActive ? 'Restart' : 'Start')]),
      ...(isEnabled ? [] : [enable]),
    ];
  }

  /** If the unit fails to start, the step stops it, because systemd would otherwise keep trying. */
  launchStep(verb: 'Start' | 'Restart'): Required<SetupStep> {
    const command = verb.toLowerCase();
    const run = async () => {
      // This clears systemd's count of recent starts, whose limit a few setup commands in a row would reach.
      await this.#programs.attempt('systemctl', 'reset-failed', this.name);
      const { isSuccess, stderr } = await this.#programs.attempt('systemctl', command, this.name);
      if (isSuccess) {
        rmSync(this.#pauseMark, { force: true });
        return;
      }
      await this.#programs.attempt('systemctl', 'stop', this.name);
      const reason = (await this.lastMessage()) || stderr;
      throw new Error(`Cannot ${command} ${this.name}; see journalctl -u ${this.name}. ${reason}`);
    };
    return { text: `${verb} ${this.name}`, run };
  }

  /** Stops the unit, but leaves it enabled. */
  pauseStep(): Required<SetupStep> {
    const run = () => {
      writeSetupFile(this.#pauseMark, '');
      return this.#systemctl('stop', this.name);
    };
    return { text: `Stop ${this.name}`, run };
  }

  async stopSteps(): Promise<SetupStep[]> {
    if (!(await this.shouldRun()) && !(await this.isEnabled())) return [];
    const run = () => {
      rmSync(this.#pauseMark, { force: true });
      return this.#systemctl('disable', '--now', this.name);
    };
    return [{ text: `Stop and disable ${this.name}`, run }];
  }

  uninstallSteps(): SetupStep[] {
    const run = async () => {
      rmSync(this.path);
      await this.#systemctl('daemon-reload');
    };
    return this.isOurs ? [{ text: `Remove ${this.path}`, run }] : [];
  }

  /** Returns what {@link path} should contain, or undefined if it should not exist because the package's file is correct. */
  #wantedFile(): string | undefined {
    const installed = readTextIfExists(this.path) ?? '';
    if (this.isUsers && !isReleasedUnit(installed)) return isPackaged() ? withPackagePaths(installed) : installed;
    const text = this.#shipped.replaceAll(LOCAL.program, requireProgram);
    return readTextIfExists(this.#packagePath) === text ? undefined : (this.isUsers ? '' : HEADER) + text;
  }

  #dropIns(): string[] {
    const folder = `${this.path}.d`;
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.conf')) : [];
    return names.sort().map((name) => join(folder, name));
  }

  #dropInSteps(): SetupStep[] {
    const steps = this.#dropIns().flatMap(repointingSteps);
    return steps.length === 0
      ? []
      : [...steps, { text: 'Make systemd read its units again', run: () => this.#systemctl('daemon-reload') }];
  }

  async #yieldToPackage(): Promise<void> {
    const wants = join(FOLDER, this.name.endsWith('.timer') ? 'timers.target.wants' : 'multi-user.target.wants');
    const links = existsSync(wants) ? readdirSync(wants, { withFileTypes: true }) : [];
    const enabled = links.filter((link) => link.isSymbolicLink() && readlinkSync(join(wants, link.name)) === this.path);
    rmSync(this.path, { force: true });
    await this.#systemctl('daemon-reload');
    for (const { name } of enabled) await this.#systemctl('reenable', name);
  }

  #systemctl(...args: readonly string[]): Promise<string> {
    return this.#programs.run('systemctl', ...args);
  }
}

/** Returns the values of a setting in the text of a unit. As in systemd, an empty value discards the earlier values. */
export function valuesIn(text: string, key: string): string[] {
  const lines = text.replaceAll('\\\n', ' ').matchAll(new RegExp(`^[ \\t]*${key}[ \\t]*=(.*)$`, 'gm'));
  const values = Array.from(lines, ([, value = '']) => value.trim().replaceAll('%S', '/var/lib'));
  return values.slice(values.lastIndexOf('') + 1);
}

function requireProgram(): string {
  const program = installedProgram();
  if (program !== undefined) return program;
  const command = 'npm install --global --prefix /usr/local "$(npm pack --silent)"';
  throw setupRefusal(
    `The systemd units need an installed ippool. Install its package, or run this in the checkout: ${command}`,
  );
}
