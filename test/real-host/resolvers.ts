// The two ways in which a real host resolves the names of its VMs. Both need cached('real-host-resolvers') as /srv/resolvers.
import type { RealHost } from './host.ts';
import { diagnose } from './libvirt.ts';

/** Installs and starts systemd-resolved. It has no upstream server, and does not ask its neighbors. */
export async function installResolved(host: RealHost): Promise<void> {
  await host.run(String.raw`cp -a /srv/resolvers/usr /; systemd-sysusers
    printf '[Resolve]\nFallbackDNS=\nLLMNR=no\nMulticastDNS=no\n' > /etc/systemd/resolved.conf
    systemctl daemon-reload; systemctl reload dbus; systemctl enable --now systemd-resolved
    ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf`);
}

/** Lines of shell that succeed if programs resolve a name to this address. */
export function resolves(name: string, ip: string): string {
  return `getent ahosts ${name} | grep -wF ${ip}`;
}

/** What doctor says about names, each finding as a line `LEVEL: WHAT → REMEDY`. */
export async function nameFindings(host: RealHost): Promise<string> {
  const findings = await diagnose(host);
  return findings
    .filter(({ about }) => about === 'Names')
    .map(({ level, what, remedy }) => `${level}: ${what}${remedy ? ` → ${remedy}` : ''}`)
    .join('\n');
}
