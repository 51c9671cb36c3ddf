import { type NodeSecret, parseJoinSecret, parseNodeSecret } from '../../../../api/joining/join-secret.ts';
import { readText } from '../../../input/file.ts';
import { flagError, type Input } from '../../../parse/input.ts';

/** Reads a node's secret from the flags. The text may be the whole command that `cluster invite` prints. @throws PoolError `usage` */
export function nodeSecretIn(input: Input): NodeSecret {
  const file = input.text('join-file');
  const words = (file === undefined ? (input.text('join') ?? '') : readText(file, '--join-file')).split(/\s+/);
  const [secret, another] = words.flatMap((word) => parseNodeSecret(word) ?? []);
  if (secret && !another) return secret;
  const rule = words.some((word) => parseJoinSecret(word))
    ? "has a hypervisor's secret, which is for ippool setup libvirt or proxmox. A node needs one from ippool cluster invite"
    : 'needs one complete secret: copy the word that begins with ippnode_ from ippool cluster invite';
  throw flagError(file === undefined ? 'join' : 'join-file', rule);
}
