// The history of the site that `ippool demo` simulates. Every step is an ordinary API request.
import type { Client } from '../../client/client.ts';
import type { DemoAgent } from './agent.ts';
import { DAYS, DEMO_NETWORKS, type DemoVm, demoVms, HOSTS } from './site.ts';

type Step = readonly [daysAgo: number, run: () => Promise<unknown>];

/** The commands that reveal the problems at the end of the story, each with a hint. */
export const HINTS: readonly (readonly [command: string, hint: string])[] = [
  ['why reports', 'a VM gets no address'],
  ['why db2', 'its clone uses the same address'],
  ['list --missing', 'an address has leaked'],
  ['host list', 'a hypervisor has gone silent'],
  ['vm restore wiki', 'a VM was deleted by mistake'],
  ['network forecast build', 'a network is filling up'],
];

/** A device in the router's lease file that nobody has recorded. */
const CAMERA = {
  kind: 'address',
  id: 'camera',
  source: 'lease',
  ip: '10.20.4.12',
  hostname: 'door-camera',
  mac: '00:40:8c:5e:21:07',
} as const;

/** Returns the steps of the demo's story, oldest first. */
export function storyOf(operator: Client, agentOf: (host: string) => DemoAgent): Step[] {
  const vms = demoVms();
  const named = (name: string) => vms.filter((vm) => vm.name === name);

  const create = async (vm: DemoVm) => {
    const { host, description } = vm;
    for (const id of await agentOf(host).start(vm)) await operator.allocations.update(id, { description });
  };
  const addClone = async ({ id, host }: DemoVm) => {
    const ip = (await operator.vms.get(id)).nics[0]?.addresses[0]?.ip;
    const mac = named('db6')[0]?.nics[0]?.mac;
    if (ip !== undefined && mac !== undefined) agentOf(host).strangers.set(ip, mac);
  };
  const losePower = async (agent: DemoAgent) => {
    await agent.report();
    agent.isRunning = false;
  };

  const oldPreviews = vms.filter(({ name, age }) => name.startsWith('preview') && age > 20);
  const misspelled = {
    hostname: 'reports',
    host: 'hv-2',
    nics: [{ name: 'eth0', networks: ['servers'], mac: 'auto' }],
  };
  const leaked = { vm_id: 'load-test-7', network: 'build', description: 'Its script never released the address' };
  const findLeak = () =>
    operator.reconcile({ live: [], scope: { vm_id_prefix: 'load-test-' }, dry_run: true, force: true });
  const pushLeases = () =>
    operator.discovery.push({
      provider: 'router',
      listings: [{ kind: 'address', complete: true, resources: [CAMERA] }],
    });

  const steps: Step[] = [
    ...DEMO_NETWORKS.map((network): Step => [DAYS, () => operator.networks.add(network)]),
    [
      DAYS,
      () => operator.networks.reserve('servers', { range: '10.20.0.2-10.20.0.9', reason: 'Switches and routers' }),
    ],
    ...HOSTS.map((host): Step => [DAYS, () => agentOf(host).register()]),
    ...vms.map((vm): Step => [vm.age, () => create(vm)]),
    ...oldPreviews.map((vm): Step => [vm.age - 20, () => agentOf(vm.host).delete(vm)]),
    [19, () => operator.allocations.create(leaked)],
    [3, findLeak],
    [0.12, () => operator.vms.set('reports', misspelled)],
    [0.08, () => losePower(agentOf('hv4'))],
    ...named('wiki').map(({ id }): Step => [0.02, () => operator.vms.delete(id)]),
    ...named('db2').map((vm): Step => [0, () => addClone(vm)]),
    ...[DAYS, 0].map((age): Step => [age, pushLeases]),
    ...HOSTS.map((host): Step => [0, () => agentOf(host).report()]),
    [0, () => operator.jobs.run('utilization_report', { dry_run: false })],
  ];
  return steps.sort(([a], [b]) => b - a);
}
