import { renderConfig } from '../../guest/render.ts';
import { type DomainDefinition, parseDomain, parsePort } from '../../provider/libvirt/definition.ts';
import { UUID } from '../../provider/libvirt/virsh.ts';
import type { Agent, Served } from '../agent.ts';
import { FORCE_MINUTES } from '../hooks/refusal.ts';
import { type Handler, serveSocket } from '../hooks/socket.ts';
import { Deletions } from './deletions.ts';
import { type Domains, virshDomains } from './domains.ts';
import { followEvents } from './events.ts';
import { HookCalls } from './hook-calls.ts';
import { Reconciler } from './reconciler.ts';
import { Watcher } from './watcher.ts';

const URI = 'qemu:///system';

interface LibvirtOptions {
  readonly agent: Agent;
  readonly log: { warn(text: string): void };
  /** Where virsh is found. */
  readonly PATH: string | undefined;
}

/** Answers config/libvirt/hook.sh on the agent's socket, and follows libvirt. libvirt need not be running yet. */
export async function startLibvirt({ agent, log, PATH }: LibvirtOptions): Promise<{ close(): Promise<void> }> {
  const stop = new AbortController();
  const hooks = new HookCalls(agent);
  const domains = virshDomains(URI, PATH, stop.signal);
  const reconciler = new Reconciler(agent, hooks, domains);
  const deletions = new Deletions(agent, hooks, domains);
  const watcher = new Watcher({
    reconciler,
    follow: (listener) => followEvents(URI, PATH, listener, stop.signal),
    onEvent: ({ name, kind }) => {
      if (kind === 'Defined') hooks.defined(name);
      const uuid = kind === 'Undefined' ? reconciler.uuidOf(name) : undefined;
      if (uuid !== undefined) deletions.check(uuid);
    },
    warn: (text) => log.warn(text),
  });

  const socket = await serveSocket(agent.settings.socket, {
    'POST /libvirt/prepare': hook(parseDomain, async (domain) => {
      if (!agent.get(domain.uuid)) await deletions.settled();
      return answer(await hooks.prepare(domain));
    }),
    // A failure of dnsmasq is left to `prepare`, after which libvirt reports that the migration is aborted.
    'POST /libvirt/migrate': hook(parseDomain, (domain) => hooks.migrate(domain).then(() => '')),
    'POST /libvirt/release': hook(parseDomain, (domain) => hooks.release(domain).then(() => '')),
    'POST /libvirt/port-created': hook(parsePort, async (domain) => answer(await hooks.portCreated(domain))),
    'POST /libvirt/show': async (body) => {
      const known = agent.get(await uuidOf(body, domains));
      if (known?.vm.nics.length) return renderConfig(known.vm, 'env').text;
      throw new Error(`${body.trim()} has no address on this host. It gets one when it starts on a bound network`);
    },
    'POST /libvirt/force': async (body) => {
      hooks.force(await uuidOf(body, domains));
      return `The next start of ${body.trim()} within ${FORCE_MINUTES} minutes takes its addresses from any other host.\n`;
    },
    'GET /status': () => `${JSON.stringify({ agent: agent.status(), libvirt: watcher.status })}\n`,
  });
  const watching = watcher.run(stop.signal);
  return {
    async close() {
      stop.abort();
      await Promise.all([socket.close(), watching, deletions.settled()]);
    },
  };
}

/** @returns the VM as shell variables @throws Error if its guest would get no lease */
function answer(served: Served | undefined): string {
  if (!served) return '';
  if (served.failure !== undefined) throw new Error(served.failure);
  try {
    return renderConfig(served.vm, 'env').text;
  } catch {
    return ''; // the guest uses DHCP, so addresses that this format cannot express are no reason to refuse it
  }
}

function hook(parse: (xml: string) => DomainDefinition, call: (domain: DomainDefinition) => Promise<string>): Handler {
  return (xml) => {
    let domain: DomainDefinition | undefined;
    try {
      domain = parse(xml);
    } catch {
      // reported below
    }
    if (domain && UUID.test(domain.uuid)) return call(domain);
    throw new SyntaxError(
      "The hook's input is not the XML of a domain or port with a UUID. Only libvirt should call it this way",
    );
  };
}

/** @param line the name or UUID of a domain. No hook is waiting, so this may ask libvirt */
async function uuidOf(line: string, domains: Domains): Promise<string> {
  const wanted = line.replace(/\n$/, '');
  if (UUID.test(wanted.toLowerCase())) return wanted.toLowerCase();
  for (const [uuid, { name }] of await domains.list()) if (name === wanted) return uuid;
  throw new Error(`libvirt has no domain named ${JSON.stringify(wanted)}. Use a name from virsh list --all, or a UUID`);
}
