import { PoolError } from '../../../base/errors.ts';
import type { Host, HostTable } from '../host-state/table.ts';
import { requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import { type CallingAgent, refuseOtherMachine } from './identity.ts';

/** Only a host's own token or an unlimited token may act for that host. @throws PoolError `forbidden` */
export function requireAccess(scope: Scope, name: string): void {
  if (scope.host === undefined) {
    requireWholeSite(scope, 'hosts');
  } else if (scope.host !== name) {
    const text = `This token is limited to the host ${scope.host}, and cannot act for ${name}: give the agent and its token the same name`;
    throw new PoolError('forbidden', text, { field: 'host' });
  }
}

/** @throws PoolError `forbidden`, `host_not_found` */
export function requireHost(hosts: HostTable, scope: Scope, name: string): Host {
  requireAccess(scope, name);
  const host = hosts.all.get(name);
  if (host) return host;
  const text = `Host ${name} not found: no agent has registered with this name. See ippool host list`;
  throw new PoolError('host_not_found', text, { host: name });
}

/** Authorizes an agent's request. @throws PoolError `forbidden`, `host_conflict`; `host_not_found` if the agent must register first */
export function requireRegistered(hosts: HostTable, scope: Scope, agent: CallingAgent): Host {
  const { host: name } = agent;
  const host = requireHost(hosts, scope, name);
  refuseOtherMachine(host, agent);
  if (!host.death) return host;
  const text = `Host ${name} was declared dead: its agent must register again`;
  throw new PoolError('host_not_found', text, { host: name });
}

/** The error for retiring or replacing a host that seems to be running. @param reporter who has reported, as the subject of a sentence */
export function recentlyHeardError(host: string, reporter: string, silentMs: number): PoolError {
  const text = `${reporter} reported ${Math.round(silentMs / 1000)} s ago. If you are sure that the host is off, force it (?force=true, or --force)`;
  return new PoolError('host_alive', text, { field: 'force', host });
}
