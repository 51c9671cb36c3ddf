// Keeps the user's login, and the admin token that setup has saved, working when their token is rotated.
import type { NewToken } from '../../api/schemas/tokens.ts';
import type { Context } from '../command.ts';
import { writeSetupFile } from '../setup/files.ts';
import { ADMIN_TOKEN_PATH, savedSecretIn } from '../setup/server/admin.ts';
import { replaceLoginToken } from './login.ts';
import { targetOf } from './target.ts';

interface SecretFile {
  readonly path: string;
  readonly secret: string;
  readonly save: (secret: string) => void;
  readonly advice?: string;
}

/**
 * Finds out to which tokens the saved secrets belong. Call it before a rotation, while the service still knows them.
 *
 * @returns a function that saves a token's new secret wherever its old one was
 */
export async function prepareSavedSecrets(context: Context): Promise<(rotated: NewToken) => void> {
  const { out, client } = context;
  const { tokens } = await client();
  const names = new Map<SecretFile, string | undefined>();
  for (const file of await secretFilesOf(context)) {
    names.set(file, await tokens.nameOf(file.secret).catch(() => undefined));
  }

  return ({ name, secret }) => {
    for (const [{ path, save, advice = '' }, owner] of names) {
      if (owner === undefined) out.warn(`If the secret in ${path} was that of ${name}, replace it with the new one`);
      if (owner !== name) continue;

      try {
        save(secret);
        if (!out.isJson) out.note(`Saved the new secret in ${path}. ${advice}`.trimEnd());
      } catch (error) {
        out.warn(`${path} still has the old secret: ${(error as Error).message}`);
      }
    }
  };
}

/** Returns only the files whose secret is known to be for this service, because another service must never receive it. */
async function secretFilesOf({ input, env }: Context): Promise<SecretFile[]> {
  const { server, db, login, token } = targetOf(input.flags, env);
  if (db !== undefined) return [];

  const files: SecretFile[] = [];
  if (login?.token !== undefined) {
    files.push({ path: login.path, secret: login.token, save: (secret) => replaceLoginToken(login, secret) });
  }

  const admin = readableAdminSecret();
  if (admin !== undefined && [token, login?.token].includes(admin)) {
    // A trial restore accepts the same secret, and its rotation must not replace the secret of the real service.
    const { isLocalService } = await import('../setup/local-service.ts');
    const isOwn = await isLocalService(server, env);
    const save = (secret: string) => {
      if (!isOwn) {
        throw new Error(
          `${server} is not this machine's service. If it is a proxy for it, or another node of its cluster, write the new secret ` +
            'into that file. If it is a copy, such as a trial restore, leave the file alone',
        );
      }
      writeSetupFile(ADMIN_TOKEN_PATH, `${secret}\n`, 0o600);
    };
    const advice = 'Copy that file again, with a new backup, to where you keep your copies.';
    files.push({ path: ADMIN_TOKEN_PATH, secret: admin, save, advice });
  }
  return files;
}

function readableAdminSecret(): string | undefined {
  try {
    return savedSecretIn(ADMIN_TOKEN_PATH);
  } catch {
    return undefined; // only root can read it
  }
}
