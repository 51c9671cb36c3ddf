// Restores the two secrets that a backup does not contain: the CA, and the admin token.
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CA_CERTIFICATE, CA_KEY } from '../../../../config/auto-tls.ts';
import { setIn } from '../../../../config/environment.ts';
import { certificatesIn } from '../../../../base/process/certificates.ts';
import { newSecret } from '../../../../base/process/secret.ts';
import { connect } from '../../../connect/connection.ts';
import { readTextIfExists, writeSetupFile } from '../../files.ts';
import { setupRefusal, type SetupStep } from '../../steps.ts';
import { ADMIN_TOKEN_PATH, savedSecretIn } from '../admin.ts';
import { readNode } from '../node/node.ts';
import { giveToService } from '../ownership.ts';
import { rootLogin } from '../root-login.ts';
import { findAuthority, type RestoredAuthority } from './authority.ts';
import type { RecoverySituation } from './situation.ts';

/**
 * The secrets that belong to a backup. A missing secret is created anew, except that a service with the user's own certificate gets no CA.
 */
export interface Secrets {
  readonly authority: RestoredAuthority | undefined;
  readonly adminToken: string | undefined;
}

/** @throws PoolError if the CA is incomplete or damaged; without `--force`, also if a secret is missing or does not match */
export async function secretsOf({
  backup,
  goal: { config },
  agent,
  context,
  programs,
}: RecoverySituation): Promise<Secrets> {
  const { input, env } = context;
  // Use this machine's CA only if the machine was part of the old service. Otherwise, the CA may be from a trial installation.
  const wasPart = readNode() !== undefined || backup.isAdmin(savedSecretIn(ADMIN_TOKEN_PATH) ?? '');
  const authority =
    config.autoTls && (await findAuthority(backup.folder, wasPart ? config.autoTls.dir : undefined, programs));

  const tokenPath = join(backup.folder, basename(ADMIN_TOKEN_PATH));
  const tokens = [
    savedSecretIn(ADMIN_TOKEN_PATH),
    savedSecretIn(tokenPath),
    setIn(env, 'IPPOOL_TOKEN'),
    rootLogin(env)?.token,
  ];
  const adminToken = tokens.find((secret) => secret !== undefined && backup.isAdmin(secret));

  const faults: (readonly [problem: string, withForce: string])[] = [];
  if (config.autoTls && !authority) {
    faults.push([
      `${backup.folder} lacks the CA: copy the folder /var/lib/ippool/tls of the old service there`,
      'creates a new CA, after which every host must join again',
    ]);
  }
  if (authority && agent?.ca_file !== undefined && !isTrusted(authority, agent.ca_file)) {
    faults.push([
      `The CA in ${authority.source} is not the one that this host trusts (${agent.ca_file}), so it may belong to another service`,
      'uses that CA anyway',
    ]);
  }
  if (adminToken === undefined) {
    faults.push([
      existsSync(tokenPath)
        ? `${tokenPath} is not an admin token of ${basename(backup.file)}`
        : `${backup.folder} lacks the admin token: copy ${ADMIN_TOKEN_PATH} of the old service there`,
      'creates a new admin token',
    ]);
  }

  if (faults.length > 0 && !input.on('force')) {
    throw setupRefusal(
      `${faults.map(([problem]) => problem).join('. ')}. If you have no other copy, add --force, which ${faults.map(([, withForce]) => withForce).join(', and ')}`,
    );
  }
  return { authority, adminToken };
}

function isTrusted({ certificate }: RestoredAuthority, caFile: string): boolean {
  const { raw } = new X509Certificate(certificate);
  return certificatesIn(readTextIfExists(caFile)).some((each) => each.raw.equals(raw));
}

/** Returns the steps that put the secrets in place, once the data is restored. @param aside the folder for secrets that are replaced */
export function secretSteps(situation: RecoverySituation, secrets: Secrets, aside: string): SetupStep[] {
  return [...authoritySteps(situation, secrets, aside), ...adminTokenSteps(situation, secrets, aside)];
}

function authoritySteps({ goal: { config } }: RecoverySituation, { authority }: Secrets, aside: string): SetupStep[] {
  if (!authority || !config.autoTls) return [];
  const { dir } = config.autoTls;
  const files = [
    [CA_KEY, authority.key, 0o600],
    [CA_CERTIFICATE, authority.certificate, 0o644],
  ] as const;
  if (files.every(([name, text]) => readTextIfExists(join(dir, name)) === text)) return [];
  const run = () => {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    for (const [name, text, mode] of files) replace(join(dir, name), text, mode, aside);
    giveToService(dir);
  };
  return [{ text: `Copy the CA from ${authority.source} to ${dir}`, run }];
}

function adminTokenSteps(
  { backup, goal, context: { out, printError } }: RecoverySituation,
  { adminToken }: Secrets,
  aside: string,
): SetupStep[] {
  const save = (secret: string) => replace(ADMIN_TOKEN_PATH, `${secret}\n`, 0o600, aside);
  if (adminToken !== undefined) {
    return adminToken === savedSecretIn(ADMIN_TOKEN_PATH)
      ? []
      : [{ text: `Copy the admin token to ${ADMIN_TOKEN_PATH}`, run: () => save(adminToken) }];
  }
  let name = 'admin';
  for (let number = 2; backup.tokenNames.includes(name); number++) name = `admin-${number}`;
  const run = async () => {
    const secret = newSecret();
    save(secret);
    const options = { missingFolder: undefined, fatal: printError, onWarning: () => undefined };
    const connection = await connect(
      { db: goal.config.data },
      { stdout: out.stdout, stderr: out.stderr, env: {} },
      options,
    );
    await connection.client.tokens.create({ name, role: 'admin', secret }).finally(() => connection.close());
  };
  return [{ text: `Create the token ${name} in ${ADMIN_TOKEN_PATH}`, run }];
}

/** Writes a secret. If the file held a different secret, that one is saved in `aside`, because it belongs to the former data. */
function replace(path: string, text: string, mode: number, aside: string): void {
  const former = readTextIfExists(path);
  if (former !== undefined && former !== text) writeSetupFile(join(aside, basename(path)), former, 0o600);
  writeSetupFile(path, text, mode);
}
