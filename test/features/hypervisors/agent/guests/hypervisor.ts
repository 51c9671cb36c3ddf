// Runs the agent of hv1 on br0 with the calls of libvirt's hook, but without libvirt. A test sends them to the socket hv1.sock.
import { resolve } from 'node:path';
import { Agent } from '../../../../../src/features/hypervisors/agent/agent.ts';
import { BOOT_MS } from '../../../../../src/features/hypervisors/agent/guests/states.ts';
import { serveSocket } from '../../../../../src/features/hypervisors/agent/hooks/socket.ts';
import { LibvirtHookCalls } from '../../../../../src/features/hypervisors/agent/libvirt/hook-calls.ts';
import { localVmOf } from '../../../../../src/features/hypervisors/agent/libvirt/nics.ts';
import { withDefaults } from '../../../../../src/features/hypervisors/agent/settings.ts';
import { Client } from '../../../../../src/client/client.ts';
import { parseDomain } from '../../../../../src/base/linux/libvirt/definition.ts';

const server = 'http://127.0.0.1:8080';
const bindings = [{ bridge: 'br0', networks: ['lan', 'six'], dnsmasq: '/var/lib/hv1', observe: true }];
let skipped = 0;
const agent = await Agent.open(withDefaults({ host: 'hv1', server, state_dir: resolve('state'), bindings }), {
  client: new Client({ server }),
  log: console,
  now: () => Date.now() + skipped,
  hasHypervisor: true,
});
agent.vms.inspect().complete();
const hooks = new LibvirtHookCalls(agent);
await serveSocket('/run/hv1.sock', {
  'POST /prepare': async (xml) => (await hooks.prepare(parseDomain(xml)))?.failure ?? '',
  'POST /release': (xml) => hooks.release(parseDomain(xml), false).then(() => ''),
  'POST /pause': (xml) => (agent.guests.setPaused(new Set([parseDomain(xml).uuid])), ''),
  'POST /inspect': (xml) => (agent.vms.inspect().nics([localVmOf(parseDomain(xml), agent)], () => true), ''),
  'POST /report': () => agent.reporter.report().then(() => ''),
  'POST /skip-boot': () => String((skipped += BOOT_MS)),
});
