// The settings of ippool.service that setup changes: where it listens, and with which certificate.
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../../config/config.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { isLoopback } from '../../../config/setting-parsers.ts';
import { readTextIfExists } from '../files.ts';
import { SERVICE_ENV_FILE, serviceUnit } from '../local-service.ts';
import type { Programs } from '../programs.ts';
import { environmentOf, planDataCopy, serviceConfigOf } from '../service-data.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';
import { type SystemdUnit, valuesIn } from '../systemd.ts';
import { requireRunnable } from '../unit-program.ts';
import { LOOPBACK } from './endpoint.ts';
import { textWith, type Variables, writeOrRemove } from './variables.ts';

export class ServiceSettings {
  readonly unit: SystemdUnit;
  /** The service's settings without the block of variables.ts. Setup's lines for the port and for a cluster node are included. */
  readonly users: Config;
  readonly #programs: Programs;

  /** @throws PoolError if setup cannot manage a service with the user's settings */
  constructor(programs: Programs) {
    this.#programs = programs;
    this.unit = serviceUnit(programs);
    this.users = this.configWith({});

    const { name } = this.unit;
    const command = valuesIn(this.unit.text('planned'), 'ExecStart').join(' ');
    const [, flag] = /\s(--(?:host|port|address|socket|cluster|memory|tls-[\w-]+)|-[Hpa])\b/.exec(command) ?? [];
    const byHand = 'or set up the service by hand, as docs/operate/security.md describes';
    if (flag !== undefined) {
      throw setupRefusal(
        `${name} runs ippool with ${flag}, which overrides ${SERVICE_ENV_FILE}. Remove the flag, ${byHand}`,
      );
    }
    if (this.environmentWith({ IPPOOL_HOST: 'probe' }).IPPOOL_HOST !== 'probe') {
      throw setupRefusal(
        `${name} ignores or overrides ${SERVICE_ENV_FILE}. Make that its last EnvironmentFile, ${byHand}`,
      );
    }

    const { socket, memory, tls } = this.users;
    const unsupported = { IPPOOL_SOCKET: socket, IPPOOL_MEMORY: memory, IPPOOL_TLS_CLIENT_CA: tls?.current.ca };
    const [setting] = Object.entries(unsupported).find(([, value]) => Boolean(value)) ?? [];
    if (setting !== undefined) {
      throw setupRefusal(
        `Setup cannot manage a service with ${setting}. Remove it from ${SERVICE_ENV_FILE}, ${byHand}`,
      );
    }
  }

  /** The address on which the service listens according to its current settings files, including setup's lines. */
  get host(): string {
    return environmentOf(this.unit).IPPOOL_HOST || this.users.host;
  }

  /** The variables that turn on TLS for these names. */
  tlsVariables(names: readonly string[]): Variables {
    const { tls, allowedHosts } = this.users;
    if (tls?.current.cert) {
      return this.#extended(
        'IPPOOL_ALLOW_HOST',
        names.filter((name) => !isIP(name) && !allowedHosts.includes(name)),
      );
    }
    return { IPPOOL_TLS_AUTO: 'true', ...this.#extended('IPPOOL_TLS_NAME', names) };
  }

  /** Returns the variables that let other hosts connect. If the user has already chosen a non-loopback address, it is kept. */
  openVariables(): Variables {
    const { host } = this.users;
    const any = this.host === '::' || readOwnAddresses().some(({ family }) => family === 6) ? '::' : '0.0.0.0';
    return {
      ...(isLoopback(host) && { IPPOOL_HOST: any }),
      // Always require a token, because a restore may bring back data from before the first token existed.
      IPPOOL_REQUIRE_TOKEN: 'true',
    };
  }

  loopbackVariables(): Variables {
    return isLoopback(this.users.host) ? {} : { IPPOOL_HOST: LOOPBACK };
  }

  configWith(variables: Variables): Config {
    return serviceConfigOf(this.unit, this.environmentWith(variables));
  }

  has(variables: Variables): boolean {
    return isDeepStrictEqual(environmentOf(this.unit), this.environmentWith(variables));
  }

  /** Returns the step that writes the variables without a restart, for a stopped service. */
  writeSteps(variables: Variables, purpose: string): SetupStep[] {
    const run = () => writeOrRemove(SERVICE_ENV_FILE, textWith(SERVICE_ENV_FILE, variables));
    return this.has(variables) ? [] : [{ text: `${purpose}: change ${SERVICE_ENV_FILE}`, run }];
  }

  /** Plans a restart of the running service with new variables. If it fails to start with them, the former settings are restored. */
  async planRestart(variables: Variables, purpose: string): Promise<StepPlan> {
    const { unit } = this;
    await requireRunnable(unit, this.#programs);
    const copy = await planDataCopy(unit, this.#programs, this.environmentWith(variables));
    const run = async () => {
      const former = readTextIfExists(SERVICE_ENV_FILE) ?? '';
      // Stop first, so that an interruption cannot leave the service running with settings that differ from the file.
      await unit.pauseStep().run();
      try {
        writeOrRemove(SERVICE_ENV_FILE, textWith(SERVICE_ENV_FILE, variables));
        await unit.launchStep('Start').run();
      } catch (error) {
        if ((readTextIfExists(SERVICE_ENV_FILE) ?? '') !== former) writeOrRemove(SERVICE_ENV_FILE, former);
        // Ignore a failure of this start, so that the original error is reported.
        await Promise.allSettled([unit.launchStep('Start').run()]);
        throw error;
      }
    };
    const copying = copy.steps.length === 0 ? [] : [unit.pauseStep(), ...copy.steps];
    const restart = { text: `${purpose}: change ${SERVICE_ENV_FILE}, and restart ${unit.name}`, run };
    return { steps: [...unit.updateSteps(), ...copying, restart], notes: copy.notes };
  }

  #extended(variable: string, names: readonly string[]): Variables {
    const users = (this.environmentWith({})[variable] ?? '')
      .split(/[\s,]+/)
      .filter((name) => !['', 'none'].includes(name));
    return names.length === 0 ? {} : { [variable]: [...new Set([...names, ...users])].join(',') };
  }

  environmentWith(variables: Variables): NodeJS.ProcessEnv {
    return environmentOf(this.unit, (path) =>
      path === SERVICE_ENV_FILE ? textWith(path, variables) : readTextIfExists(path),
    );
  }
}
