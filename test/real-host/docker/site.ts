import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Base, layBases, layNodeBase } from '../../container/base.ts';
import { SOURCE } from '../../container/build.ts';
import type { Finished } from '../../support/cli.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { guestScript, vmlinux } from '../../support/programs/guest.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import type { RealHost } from '../host.ts';
import { makeDockerHost, startDocker } from './engine.ts';
import { makeLeanManifests } from './manifests.ts';
import { importBases, importServers, standInFiles, tagServersFor } from './stand-ins.ts';

/** Only ends a command that hangs: on a busy machine, a build takes many minutes. */
const COMMAND_MS = 10 * LIMIT_MS;
const CLONED = 'Dockerfile .dockerignore LICENSE Makefile package*.json tsconfig.json config examples scripts src';

/** A user's machine with Docker and a clone of the repository. */
export class Site {
  readonly host: RealHost;
  readonly #bases: string;

  private constructor(host: RealHost, bases: string) {
    this.host = host;
    this.#bases = bases;
  }

  static async make(): Promise<Site> {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-bases-'));
    const previous = previousRelease();
    // Only the full size builds the previous release. If both releases name the same image, the later import replaces the earlier one.
    const previousBases = IS_FULL_SIZE ? [await layPreviousBase(folder)] : [];
    const bases = [...previousBases, ...(await layBases(folder))];
    const host = await makeDockerHost({
      current: SOURCE,
      previous,
      guest: makeGuest(join(folder, 'guest')),
      manifests: makeLeanManifests(join(folder, 'manifests')),
      ...standInFiles(folder),
    });
    const site = new Site(host, folder);
    try {
      await startDocker(host);
      await importBases(host, bases);
      await importServers(host);
      await tagServersFor(host, previous);
    } catch (error) {
      await site.stop();
      throw error;
    }
    return site;
  }

  async stop(): Promise<void> {
    await this.host.stop();
    rmSync(this.#bases, { recursive: true });
  }

  /** Removes all containers with their data, ippool's image, and the hook's files, and makes a new clone. Docker's build cache stays. */
  async reset(): Promise<void> {
    await this.host.run(`docker ps --all --quiet | xargs -r docker rm --force
      docker volume prune --all --force; docker network prune --force; docker image rm --force ippool
      rm -rf /var/lib/ippool-vm-hook ippool; mkdir ippool`);
    await this.checkOut('current');
    // At quick size, only test/container builds the image with all packages of the lock file.
    if (!IS_FULL_SIZE) await this.run('cp /srv/manifests/* .');
  }

  /** Puts a version's files into the clone. The user's own files in config/ stay. */
  async checkOut(version: 'current' | 'previous'): Promise<void> {
    await this.run(`rm -rf scripts src; (cd /srv/${version}; tar -c ${CLONED}) | tar -x`);
  }

  /** Runs lines of shell in the clone. Each line must succeed, including every command of a pipe or of an `&&` list. */
  run(...lines: readonly string[]): Promise<string> {
    return this.host.run(scriptOf(lines), COMMAND_MS);
  }

  attempt(...lines: readonly string[]): Promise<Finished> {
    return this.host.attempt(scriptOf(lines), COMMAND_MS);
  }

  async untilReady(...ports: readonly number[]): Promise<void> {
    for (const port of ports) await this.host.until(`curl -sSf --max-time 10 http://127.0.0.1:${port}/readyz`);
  }

  /** Returns a VM's address. It retries, because the containers have their real time limits, and may still be starting. */
  async allocate(vmId: string): Promise<string> {
    const request = `curl -sSf --max-time 10 --json '{"vm_id":"${vmId}"}' http://127.0.0.1:8080/api/v1/ip/allocate`;
    return (JSON.parse(await this.host.until(request)) as { ip: string }).ip;
  }

  /** Asserts that exactly these VMs have an address, each a different one. */
  async assertPool(expected: Readonly<Record<string, string>>): Promise<void> {
    const list = await this.host.until('curl -sSf --max-time 10 http://127.0.0.1:8080/api/v1/ip/allocations');
    const allocations = JSON.parse(list) as { vm_id: string; ip: string }[];
    assert.deepEqual(Object.fromEntries(allocations.map(({ vm_id, ip }) => [vm_id, ip])), expected);
    assert.equal(new Set(allocations.map(({ ip }) => ip)).size, allocations.length);
  }

  /** The names of all containers and volumes. */
  names(): Promise<string> {
    return this.host.run(`(docker ps --all --format '{{.Names}}'; docker volume ls --quiet) | sort`);
  }
}

function layPreviousBase(folder: string): Promise<Base> {
  return layNodeBase(join(folder, 'previous-node'), readFileSync(previousRelease('Dockerfile'), 'utf8'));
}

/** Creates a folder with a guest's `vmlinuz` and `initrd.cpio`, and returns its path. */
export function makeGuest(folder: string): string {
  execFileSync('sh', ['-ec', guestScript(folder)], { stdio: 'pipe' });
  copyFileSync(vmlinux(), join(folder, 'vmlinuz'));
  return folder;
}

function scriptOf(lines: readonly string[]): string {
  // `set -e` ignores a failure before an &&.
  const checked = lines.map((line) => (line.includes(' && ') ? `${line} || exit` : line));
  return ['set -o pipefail', 'cd ippool', ...checked].join('\n');
}
