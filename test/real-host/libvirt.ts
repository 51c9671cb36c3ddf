// What the tests do on a real host. Most domains run no system, and a DHCP client with the same MAC stands in for the guest.
import assert from 'node:assert/strict';
import { mac } from '../libvirt/checks.ts';
import { unwrappedText } from '../support/page.ts';
import { nicXml } from '../support/programs/hypervisor.ts';
import type { HostShell } from './shell.ts';

/** These depend on the machine that runs the tests. */
const UNCONTROLLED = /^(?:Clock|Kernel|Free space|Sync time)/;

/** The commands in a page's blocks of a kind, each with the lines of its output that the page shows. */
export function commandsIn(text: string, kind: 'sh' | 'shell'): string[][] {
  const blocks = text.matchAll(new RegExp(`^\`\`\`${kind}\\n([^]*?)\\n\`\`\`$`, 'gm'));
  return [...blocks].flatMap(([, block = '']) => block.split(/\n(?!# >)/)).map((command) => command.split('\n# > '));
}

/** The commands of the first block below a heading, as one script. */
export function scriptBelow(
  heading: string,
  page = 'docs/guides/host-failure.md',
  kind: 'sh' | 'shell' = 'shell',
): string {
  const [, section = assert.fail(heading)] = unwrappedText(page).split(`# ${heading}\n`);
  return commandsIn(section.split(/^#+ /m)[0]!, kind).flat().join('\n');
}

/** Defines the domain `vmN`. */
export async function define(
  host: HostShell,
  number: number,
  type: 'network' | 'bridge',
  source: string,
): Promise<void> {
  await host.write(
    'domain.xml',
    `<domain type="qemu"><name>vm${number}</name><memory unit="MiB">16</memory><os><type arch="x86_64" machine="pc">hvm</type></os>
      <devices>${nicXml(type, source, mac(number))}<controller type="usb" model="none"/><memballoon model="none"/></devices></domain>`,
  );
  await host.run('virsh define domain.xml');
}

/** The address that the guest of `vmN` gets. The port has no IPv6 address, whose removal can make dnsmasq close its DNS sockets. */
export async function lease(host: HostShell, number: number, bridge: string): Promise<string> {
  await host.write('print-lease', '#!/bin/sh\n[ "$1" != bound ] || echo "$ip"\n');
  const output = await host.run(`chmod +x print-lease; unshare --net sh -ec '
    ip link add client address ${mac(number)} up type veth peer name port netns 1
    nsenter --target 1 --net ip link set port addrgenmode none
    nsenter --target 1 --net ip link set port master ${bridge} up
    busybox udhcpc -q -n -f -t 30 -T 1 -i client -s ./print-lease; ip link delete client'`);
  return output.trim();
}

/** The findings of `ippool doctor`. @param prefix lines of shell before it */
export async function diagnose(host: HostShell, prefix = '') {
  const { stdout, stderr } = await host.attempt(`${prefix}\nippool doctor --json`);
  assert.ok(stdout, stderr);
  return JSON.parse(stdout).findings;
}

/** The problems and warnings among some findings, each as a line `ABOUT: WHAT → REMEDY`. */
export function complaintsIn(findings): string {
  return findings
    .filter(({ about, level }) => (level === 'problem' || level === 'warning') && !UNCONTROLLED.test(about))
    .map(({ about, what, remedy }) => `${about}: ${what} → ${remedy}`)
    .join('\n');
}

/** Runs `ippool doctor`, and returns its problems and warnings. @param prefix lines of shell before it */
export async function complaints(host: HostShell, prefix = ''): Promise<string> {
  return complaintsIn(await diagnose(host, prefix));
}

/** The output of lines of shell that must fail. */
export async function failure(host: HostShell, lines: string): Promise<string> {
  const { code, stdout, stderr } = await host.attempt(lines);
  assert.notEqual(code, 0, stdout);
  return stdout + stderr;
}

/** The units of ippool that run or are enabled, and the files that setup has added to systemd. */
export function unitsInUse(host: HostShell): Promise<string> {
  return host.run(
    `systemctl list-units --no-legend --state active,activating 'ippool*'; find /etc/systemd/system -name 'ippool*'`,
  );
}
