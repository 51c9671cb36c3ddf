import assert from 'node:assert/strict';
import { join } from 'node:path';
import { readCompose } from '../support/compose-file.ts';
import { unwrappedText } from '../support/page.ts';
import { SOURCE } from './build.ts';

/** What a user asks of the runtime, in addition to the image's own settings. */
export interface RunOptions {
  /** The words after the image's name. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly capabilities: readonly string[];
  readonly isReadOnly: boolean;
  readonly noNewPrivileges: boolean;
  /** The maximum number of processes and threads. */
  readonly pids?: number | undefined;
}

/** Docker's default capabilities. */
const CAPABILITIES =
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  );
/** These keys do not restrict the process. test/real-host/docker checks the port and the volume. */
const ENGINE_KEYS = ['build', 'image', 'ports', 'restart', 'stop_grace_period', 'volumes'];

/** Reads the options of config/compose.yaml. Fails if the file has a setting that a box would ignore. */
export async function composeOptions(): Promise<RunOptions> {
  const { ippool } = await readCompose(join(SOURCE, 'config/compose.yaml'));
  assert.ok(ippool);
  const {
    command = [],
    environment = {},
    cap_drop = [],
    read_only = false,
    security_opt = [],
    pids_limit,
    ...rest
  } = ippool;
  const ignored = [
    ...Object.keys(rest).filter((key) => !ENGINE_KEYS.includes(key)),
    ...security_opt.filter((option) => option !== 'no-new-privileges:true'),
  ];
  assert.deepEqual(ignored, [], `add ${ignored.join(', ')} of config/compose.yaml to RunOptions`);
  return {
    args: command,
    env: environment,
    capabilities: cap_drop.includes('ALL') ? [] : CAPABILITIES.filter((name) => !cap_drop.includes(name)),
    isReadOnly: read_only,
    noNewPrivileges: security_opt.length > 0,
    pids: pids_limit,
  };
}

/** Reads the options of the README's `docker run`. Fails if the command has a flag that a box would ignore. */
export function readmeOptions(): RunOptions {
  const [, args] =
    /^docker run(?: -d| (?:--name|--restart|-p|-v) \S+)* ippool (.*)$/m.exec(unwrappedText('README.md')) ?? [];
  assert.ok(args, "add the new flags of the README's docker run to RunOptions");
  return { args: args.split(' '), env: {}, capabilities: CAPABILITIES, isReadOnly: false, noNewPrivileges: false };
}
