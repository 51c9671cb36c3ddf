import { joinCommand, USUAL_BRIDGES } from '../../api/joining/join-command.ts';
import { isLoopbackUrl, MAX_JOIN_CA_LENGTH } from '../../api/joining/join-secret.ts';
import { pemCertificates } from '../../base/process/certificates.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Command, Context } from '../command.ts';
import { clientTls } from '../connect/client-tls.ts';
import { targetOf } from '../connect/target.ts';
import { defined, flagError } from '../parse/input.ts';

export const hostAdd: Command = {
  words: 'host add',
  group: 'Addresses',
  operand: '<name>',
  help: 'Print the command with which a hypervisor joins this service',
  flags: [
    {
      name: 'network',
      short: 'n',
      kind: 'list',
      completes: 'network',
      help: "All networks of its VMs; replaces a known host's list (default: that list)",
    },
    {
      name: 'hypervisor',
      kind: 'text',
      choices: Object.keys(USUAL_BRIDGES),
      help: 'libvirt or proxmox',
      fallback: 'libvirt',
    },
    { name: 'bridge', kind: 'text', help: 'Bridge of its VMs (default with --network: br0 or vmbr0)' },
    { name: 'url', kind: 'list', help: 'URL at which it reaches the service; for a cluster, one per node' },
    { name: 'quiet', short: 'q', kind: 'switch', help: 'Print only the secret' },
  ],
  examples: ['host add hv2 --network lan', 'host add pve2 --network lan --hypervisor proxmox'],
  run: async (context) => {
    const { input, out, client } = context;
    const hypervisor = input.text('hypervisor') ?? 'libvirt';
    if (hypervisor !== 'libvirt' && hypervisor !== 'proxmox') {
      throw flagError('hypervisor', 'must be libvirt or proxmox');
    }

    const request = defined({ networks: input.list('network'), urls: input.list('url'), ca: trustedCa(context) });
    const added = await (await client()).hosts.add(input.operand ?? '', request);
    const command = joinCommand(request, added, hypervisor, input.text('bridge'));

    if (input.on('quiet')) {
      await out.line(added.secret);
    } else if (out.isJson) {
      await out.json({ ...added, command });
    } else {
      out.note(`Run this as root on ${added.host} within an hour:\n`);
      await out.line(command);
      out.note(`\nService:  ${added.urls.join(', ')}`);
      out.note(`CA:       ${added.fingerprint ?? 'not included; add --cacert FILE unless the CA is public'}`);
      out.note(`Revoke:   ippool token revoke ${shellWord(added.token)}`);
      if (added.urls.every(isLoopbackUrl)) {
        out.note("\nThat works only on the service's own machine. For another one, first run ippool setup server.");
      }
    }
    return 0;
  },
};

/**
 * Returns the CA certificates that this command trusts for the service. Returns undefined if there are none, if it trusts only the
 * service's own certificate, or if they are too long for a joining host, as a system's whole bundle is.
 */
function trustedCa({ input: { flags }, env }: Context): string | undefined {
  const { ca, allowPartialTrustChain } = clientTls(flags, env, targetOf(flags, env).login);
  const pem = pemCertificates(ca?.toString()).join('\n');
  // With a partial chain, `ca` is the service's own certificate instead of a CA, and stops matching when it is renewed.
  return allowPartialTrustChain || pem === '' || pem.length > MAX_JOIN_CA_LENGTH ? undefined : pem;
}
