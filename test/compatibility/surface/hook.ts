import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withServer } from './checkout.ts';

const HOOK = 'config/vm-hook.sh';

const DOMAIN = `<domain><uuid>0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90</uuid>
<interface><mac address='52:54:00:00:00:01'/></interface><interface><mac address='52:54:00:00:00:02'/></interface></domain>`;

/** Variables, followed by arguments. */
const CALLS = [
  'start vm-1 web',
  'stop vm-1',
  'IPPOOL_HYPERVISOR=target migrate-begin vm-1',
  'destroy vm-1',
  'IPPOOL_HYPERVISOR=target migrate-end vm-1',
  'IPPOOL_HYPERVISOR=target IPPOOL_RELEASE=never destroy vm-1',
  'IPPOOL_HYPERVISOR=target destroy vm-1 172.16.0.99',
  'IPPOOL_HYPERVISOR=target IPPOOL_RELEASE=stop stop vm-1',
  'IPPOOL_VM_NETWORK=default,second IPPOOL_NIC=eth1 IPPOOL_MAC=52:54:00:00:00:09 start vm-2',
  'destroy vm-2',
  'destroy vm-unknown',
  'IPPOOL_NETWORK_2=second guest prepare begin -',
  'IPPOOL_NETWORK_2=second IPPOOL_HYPERVISOR=target guest migrate begin -',
  'guest release end -',
  'IPPOOL_HYPERVISOR=target guest release end -',
  'IPPOOL_VM_NETWORK=unknown start vm-3',
  'IPPOOL_SECONDS=soon start vm-3',
  'reboot vm-3',
  'start',
];

/** Runs the hook script, which needs curl. Returns the exit code and output of each call, and the allocations after it. */
export function hookCallsOf(root: string, serverRoot = root) {
  return withServer(serverRoot, ['--memory'], async ({ url }) => {
    await fetch(`${url}/api/v1/networks`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      // With a range, VMs get the first address first, as they did when the calls were recorded.
      body: JSON.stringify({ name: 'second', cidr: '10.9.0.0/24', ranges: ['10.9.0.1-10.9.0.254'] }),
    });
    const results: Record<string, object> = {};
    const settings = { IPPOOL_URL: url, IPPOOL_RUN_DIR: mkdtempSync(join(tmpdir(), 'ippool-hook-')) };
    for (const call of CALLS) {
      results[call] = { ...(await runHook(root, settings, call)), after: await allocationsAt(url) };
    }
    rmSync(settings.IPPOOL_RUN_DIR, { recursive: true });
    return results;
  });
}

function runHook(root: string, settings: Record<string, string>, call: string): Promise<object> {
  const words = call.split(' ');
  const variables = words.filter((word) => word.includes('=')).map((word) => word.split('=') as [string, string]);
  const env = { PATH: process.env.PATH, ...settings, IPPOOL_HYPERVISOR: 'source', ...Object.fromEntries(variables) };
  return new Promise((resolve) => {
    const child = execFile(
      '/bin/sh',
      [join(root, HOOK), ...words.slice(variables.length)],
      { env },
      (error, stdout) => {
        resolve({ exit: error ? error.code : 0, prints: stdout.split('\n').filter(Boolean) });
      },
    );
    child.stdin?.on('error', () => undefined).end(DOMAIN); // only the calls of libvirt read it
  });
}

async function allocationsAt(url: string): Promise<string> {
  const all = (await (await fetch(`${url}/api/v1/allocations`)).json()) as Record<string, string | undefined>[];
  const lines = all.map(({ ip, vm_id, nic, mac, host, hostname }) => [ip, vm_id, nic, mac, host, hostname]);
  return lines
    .map((line) => line.filter(Boolean).join(' '))
    .sort()
    .join(', ');
}
