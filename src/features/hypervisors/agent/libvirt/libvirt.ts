/*
 * This folder connects the agent to libvirt, in two ways. Before a guest runs, libvirt's hook calls the routes in this file, and
 * `hook-calls.ts` serves the VM; a hook never releases addresses. Everything else is found afterwards: `watcher.ts` follows libvirt's
 * events (`events.ts`) and schedules passes, in which `reconciler.ts` compares the domains (`domains.ts`) with the agent's records.
 *
 * `stops.ts` finds out why a guest has stopped, and `deletions.ts` and `missing.ts` decide when a domain is gone for good.
 */

import { renderConfig } from '../../guest/render.ts';
import { readBootId } from '../../../../base/process/process-identity.ts';
import { type DomainDefinition, parseDomain, parsePort } from '../../../../base/linux/libvirt/definition.ts';
import { storedTicket, storedVersion, ticketIn, withTicket } from '../../../../base/linux/libvirt/ticket.ts';
import { UUID } from '../../../../base/linux/libvirt/virsh.ts';
import type { Agent, Served } from '../agent.ts';
import { type Handler, type HookHeaders, type Routes, serveSocket } from '../hooks/socket.ts';
import { findLocalVms } from '../vm-facts.ts';
import { isLibvirtActive, wouldStartLibvirt } from './activation.ts';
import { DomainDeletions } from './deletions.ts';
import { type LibvirtDomains, virshDomains } from './domains.ts';
import { followEvents, type LibvirtEventListener } from './events.ts';
import { LibvirtHookCalls } from './hook-calls.ts';
import { type LastBoot, lastBootIn } from './last-boot.ts';
import { type MissedStops, missedStopsIn } from './missed-stops.ts';
import { LibvirtReconciler } from './reconciler.ts';
import { Stops } from './stops.ts';
import { Watcher } from './watcher.ts';

const URI = 'qemu:///system';

interface LibvirtOptions {
  readonly agent: Agent;
  readonly log: { warn(text: string): void };
  /** The search path for virsh. */
  readonly PATH: string | undefined;
}

/** The agent's interface to libvirt. Tests replace it with a model. */
export interface Libvirt {
  readonly domains: LibvirtDomains;
  /** The host's boot ID, which changes at each boot. */
  readonly bootId: string;
  readonly lastBoot: LastBoot;
  /** Follows libvirt's events. When the connection ends, it resolves with the reason. */
  readonly follow: (listener: LibvirtEventListener) => Promise<string>;
  readonly missedStops: MissedStops;
  /** Returns the migration ticket (see hook-calls.ts) in the persistent definition of the named domain, if there is one. */
  readonly storedTicket?: (name: string) => string | undefined;
  readonly storedVersion?: typeof storedVersion;
}

/** Answers config/libvirt/hook.sh on the agent's socket, and follows libvirt. libvirt need not be running yet. */
export async function startLibvirt({
  agent,
  log,
  PATH,
}: LibvirtOptions): Promise<{ readonly started: Promise<void>; close(): Promise<void> }> {
  const stop = new AbortController();

  let isFirst = true;
  // The first connection may start a libvirt that has only exited for being idle. If libvirt is down later, an operator has stopped it, so
  // it must not be started again.
  const follow = async (listener: LibvirtEventListener) => {
    if (!isFirst && ((await wouldStartLibvirt(PATH)) || stop.signal.aborted)) return 'libvirt has been stopped';
    isFirst = false;
    return followEvents(URI, PATH, listener, stop.signal);
  };

  const { routes, watch, started } = connectLibvirt(agent, log, {
    domains: virshDomains(URI, PATH, stop.signal),
    bootId: readBootId(),
    lastBoot: lastBootIn(agent.settings.state_dir),
    follow,
    missedStops: missedStopsIn(agent.settings.state_dir),
    storedTicket,
    storedVersion,
  });

  const socket = await serveSocket(agent.settings.socket, routes);
  const watching = watch(stop.signal);
  return {
    started: started(() => isLibvirtActive(PATH)),
    async close() {
      stop.abort();
      await Promise.all([socket.close(), watching]);
    },
  };
}

/** @returns the routes for the hook, a function that follows libvirt until its signal is aborted, and {@link Watcher.started} */
export function connectLibvirt(
  agent: Agent,
  log: LibvirtOptions['log'],
  libvirt: Libvirt,
): {
  readonly routes: Routes;
  readonly watch: (signal: AbortSignal) => Promise<void>;
  readonly started: Watcher['started'];
} {
  const { domains, follow, missedStops } = libvirt;
  const hooks = new LibvirtHookCalls(agent);
  const deletions = new DomainDeletions(agent, hooks, domains);
  const stops = new Stops(agent, deletions, missedStops);
  stops.noteBoot(libvirt.bootId, libvirt.lastBoot);
  const reconciler = new LibvirtReconciler(agent, hooks, domains, deletions, libvirt.bootId);

  const watcher = new Watcher({
    reconciler,
    stops,
    follow,
    onEvent: (event) => {
      if (event.kind === 'Defined') hooks.defined(event.name, libvirt.storedVersion?.(event.name));
      for (const uuid of reconciler.names.uuidsOf(event.name)) {
        if (event.kind === 'device-added') reconciler.deviceAdded(uuid);
        stops.follow(uuid, event);
      }
    },
    warn: (text) => log.warn(text),
  });
  // libvirt calls no hook and sends no event when a NIC moves to a plain bridge.
  if (agent.filter) agent.filter.recheckPorts = () => watcher.requestFull();

  const beforeStart = async (domain: DomainDefinition) => {
    reconciler.names.add(domain);
    if (!agent.vms.get(domain.uuid)) await deletions.settled();
    await stops.beforeStart(domain.uuid);
  };

  /**
   * Returns the migration ticket in the XML. A ticket that an offline migration has left in the persistent definition is ignored, because
   * it appears in every later start.
   */
  const ticketOf = ({ name }: DomainDefinition, xml: string) => {
    const ticket = ticketIn(xml);
    return ticket !== undefined && ticket !== libvirt.storedTicket?.(name) ? ticket : undefined;
  };

  const hook =
    (
      parse: (xml: string) => DomainDefinition,
      call: (domain: DomainDefinition, xml: string, headers: HookHeaders) => Promise<string>,
    ): Handler =>
    (xml, headers) => {
      const domain = domainIn(xml, parse);
      const run = () => call(domain, xml, headers);
      return headers.isForced ? hooks.whileForced(domain.uuid, run) : run();
    };

  const routes: Routes = {
    'POST /libvirt/prepare': hook(parseDomain, async (domain, xml, { isOutdated }) => {
      if (isOutdated) return hooks.refuseOutdated(domain).then(() => '');
      await beforeStart(domain);
      return answer(await hooks.prepare(domain, ticketOf(domain, xml)));
    }),
    // A failure of dnsmasq is ignored here. `prepare` reports it next, and libvirt then fails the start or the migration.
    'POST /libvirt/restore': hook(parseDomain, async (domain, _xml, { hasManagedSave }) => {
      await beforeStart(domain);
      await hooks.restore(domain, hasManagedSave);
      return '';
    }),
    'POST /libvirt/migrate': hook(parseDomain, async (domain, xml, { isOutdated }) => {
      if (isOutdated) return hooks.refuseOutdated(domain).then(() => '');
      await stops.catchUp();
      const ticket = await hooks.migrate(domain, libvirt.storedVersion?.(domain.name));
      return withTicket(xml, ticket);
    }),
    'POST /libvirt/release': async (xml, { isFailedStart }) => {
      const domain = domainIn(xml, parseDomain);
      reconciler.names.add(domain);
      // An earlier guest may have migrated away unseen. Its stop must not be mistaken for the end of this start.
      if (isFailedStart) await stops.catchUp();
      await hooks.release(domain, !stops.endsFailedStart(domain.uuid, isFailedStart));
      return '';
    },
    'POST /libvirt/port-created': hook(parsePort, async (domain) => {
      // Drop the NIC's filter rules, because it may belong to a running guest and be moving to another network.
      if (agent.filter) await agent.filter.forgetNic(domain.uuid, domain.interfaces[0]?.mac);
      return answer(await hooks.portCreated(domain));
    }),
    'POST /libvirt/start': hook(parseDomain, async (domain) => {
      await hooks.start(domain);
      return '';
    }),
    // `virsh net-update` waits for this, so that no later request gets an address that it has pinned.
    'POST /libvirt/updated': async () => {
      if (agent.isConnected) await agent.reporter.reportNewAddresses();
      return '';
    },
    'POST /libvirt/show': async (body) => {
      const known = agent.vms.get(await uuidOf(body, domains));
      if (known?.vm.nics.length) return renderConfig(known.vm, 'env').text;
      throw new Error(`${body.trim()} has no address on this host. It gets one when it starts on a bound network`);
    },
    'POST /libvirt/force': async (body, { isForced: hookHasPermit }) => {
      const uuid = await uuidOf(body, domains);
      if (!hookHasPermit) agent.gate.force(uuid, uuid);
      return agent.gate.forceText(uuid, body.trim());
    },
    'POST /new-hardware': () => agent.gate.acceptHardware(),
    'POST /libvirt/forget': async (body) => {
      const uuid = await uuidOf(body, domains);
      if (!agent.vms.get(uuid)) throw new Error(`This host keeps nothing for ${body.trim()}. See ippool host show`);
      await hooks.activity.watch(async (touched) => {
        if ((await domains.list()).has(uuid) || touched.has(uuid)) {
          throw new Error(`libvirt still has the domain ${body.trim()}. To release its addresses, undefine it`);
        }
        await agent.vms.release(uuid);
      });
      return `The addresses of ${uuid} on this host are released.\n`;
    },
    'POST /find': (text) => `${JSON.stringify(findLocalVms(agent, text))}\n`,
    'GET /status': async () => `${JSON.stringify({ agent: await agent.reportedStatus(), libvirt: watcher.status })}\n`,
  };

  return {
    routes,
    watch: (signal) => watcher.run(signal).then(() => deletions.settled()),
    started: (isDaemonActive) => watcher.started(isDaemonActive),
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

function domainIn(xml: string, parse: (xml: string) => DomainDefinition): DomainDefinition {
  try {
    const domain = parse(xml);
    if (UUID.test(domain.uuid)) return domain;
  } catch {
    // The error below also covers input that cannot be parsed.
  }
  throw new SyntaxError(
    "The hook's input is not the XML of a domain or port with a UUID. Only libvirt should call it this way",
  );
}

/** Resolves a domain's name or UUID to its UUID. No hook is waiting, so this may query libvirt. */
async function uuidOf(line: string, domains: LibvirtDomains): Promise<string> {
  const wanted = line.replace(/\n$/, '');
  if (UUID.test(wanted.toLowerCase())) return wanted.toLowerCase();
  for (const [uuid, { name }] of await domains.list()) if (name === wanted) return uuid;
  throw new Error(`libvirt has no domain named ${JSON.stringify(wanted)}. Use a name from virsh list --all, or a UUID`);
}
