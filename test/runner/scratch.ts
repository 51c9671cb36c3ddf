import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Evidence, evidenceIn } from '../support/evidence.ts';
import type { Note } from '../support/notes.ts';
import { ramdir } from '../support/ramdir.ts';

/** The temporary folders of one test process. The runner removes them, because a killed test cannot. */
export class Scratch {
  readonly folder = makeFolder(tmpdir());
  readonly #ram = makeFolder(ramdir());
  /** What the process prints. */
  readonly output = join(this.folder, 'output.log');
  readonly #notes = join(this.folder, 'notes.jsonl');
  readonly #evidence = join(this.folder, 'evidence');
  readonly #shared: string;

  /** @param shared the folder that all processes of the run share */
  constructor(shared: string) {
    this.#shared = shared;
    mkdirSync(this.#evidence);
  }

  get env(): Record<string, string> {
    return {
      TMPDIR: this.folder,
      IPPOOL_TEST_TSX_TMPDIR: process.env.IPPOOL_TEST_TSX_TMPDIR ?? tmpdir(),
      // A command that inherits the environment must not find the developer's own login.
      XDG_CONFIG_HOME: join(this.folder, 'config'),
      // Nor may a server note its data folder in the developer's home, where parallel tests with the same port would find it.
      XDG_STATE_HOME: join(this.folder, 'state'),
      IPPOOL_TEST_RAMDIR: this.#ram,
      IPPOOL_TEST_SHARED: this.#shared,
      IPPOOL_TEST_NOTES: this.#notes,
      IPPOOL_TEST_EVIDENCE: this.#evidence,
      // A test that starts the runner must not change the results of this run.
      IPPOOL_TEST_RESULTS: join(this.folder, 'results'),
    };
  }

  notes(): Note[] {
    if (!existsSync(this.#notes)) return [];
    // A kill may have left the last line incomplete.
    const lines = readFileSync(this.#notes, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Note);
  }

  evidence(): Evidence[] {
    return evidenceIn(this.#evidence);
  }

  /** Call it when all processes have ended. Their namespaces, with the mounts in them, have then ended too. */
  async remove(): Promise<void> {
    for (const folder of [this.folder, this.#ram]) {
      // If this fails, the folder must stay: removing it would delete what is mounted there.
      for (const path of mountsBelow(folder)) execFileSync('umount', ['--lazy', path]);
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    }
  }
}

/** The name is short, because the path of a socket has at most 107 bytes. As in /tmp, every user may create files. */
export function makeFolder(parent: string): string {
  const folder = realpathSync(mkdtempSync(join(parent, 'ipt-')));
  chmodSync(folder, 0o1777);
  return folder;
}

/** The newest first. */
function mountsBelow(folder: string): string[] {
  if (!existsSync('/proc/self/mounts')) return [];
  const unescaped = (path: string) => path.replace(/\\(\d{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => unescaped(line.split(' ')[1] ?? ''))
    .filter((path) => path.startsWith(`${folder}/`))
    .reverse();
}
