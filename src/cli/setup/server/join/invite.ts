// Root's side of an invitation, on a node of the cluster.
import { hash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatNodeSecret } from '../../../../api/joining/join-secret.ts';
import type { NewInvitation } from '../../../../api/schemas/invitations.ts';
import type { Client } from '../../../../client/client.ts';
import { CA_CERTIFICATE, CA_KEY } from '../../../../config/auto-tls.ts';
import { sealKey } from '../../../../base/process/sealed-key.ts';
import { Programs } from '../../programs.ts';
import { setupRefusal } from '../../steps.ts';
import { hasSystemd } from '../../systemd.ts';
import { Admin } from '../admin.ts';
import { ServiceSettings } from '../settings.ts';

/** Makes an invitation with the service and the CA of this machine. @throws PoolError, ApiError, Unreachable */
export async function inviteFromThisNode(name: string, env: NodeJS.ProcessEnv): Promise<NewInvitation> {
  if (process.getuid?.() !== 0) {
    throw setupRefusal("An invitation contains the CA's key. Run this command as root on a node");
  }
  const settings = hasSystemd() ? new ServiceSettings(new Programs(env)) : undefined;
  const { member, autoTls } = settings?.configWith(settings.tlsVariables([])) ?? {};
  if (!settings || !member?.file.tls_auto || !autoTls) {
    throw setupRefusal(
      'This machine is not a node. Run this command on a node, or first turn the service into one with: ippool setup server --cluster',
    );
  }
  return invite((await Admin.connect(settings, env)).client, autoTls.dir, name);
}

/** Creates an invitation. Its `secret` is the value for `--join` on the new node. @param authorityDir the folder of the CA */
export async function invite({ cluster }: Client, authorityDir: string, name: string): Promise<NewInvitation> {
  const read = (file: string) => readFileSync(join(authorityDir, file), 'utf8');
  const { password, ...sealed } = sealKey(read(CA_KEY), name);
  const fingerprint = hash('sha256', new X509Certificate(read(CA_CERTIFICATE)).raw);
  const made = await cluster.invite({ name, ...sealed });
  const secret = formatNodeSecret({ host: name, token: made.secret, nodes: [made.urls], fingerprint, password });
  return { ...made, secret };
}
