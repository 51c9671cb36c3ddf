import type { Context } from 'koa';
import { addressField, macField, timeField } from '../../../api/validation/fields.ts';
import type { HOST_OPERATIONS } from '../../../api/operations/hosts.ts';
import type { RegisteredHost } from '../../../api/schemas/hosts.ts';
import type { Resumption } from '../../../api/schemas/hypervisors.ts';
import { NOTE_HEADER } from '../../../api/values/notes.ts';
import type { ProblemDetails } from '../../../api/values/problem-details.ts';
import type { ConfiguredGuest } from '../../../api/schemas/inventory.ts';
import { invalid } from '../../../base/errors.ts';
import { formatAddress } from '../../../base/net/address.ts';
import type { Health } from '../../../core/engine/health.ts';
import type { HostUseCases } from '../../../features/hypervisors/hosts/use-cases.ts';
import type { Chains } from '../../../features/hypervisors/why/chains.ts';
import type { VmCounts } from '../../../features/ipam/reports/vm-counts.ts';
import { viewVmProblems } from './why.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { agentOf, requestEpochOf } from '../requests/agent-headers.ts';
import { remoteConnectionOf } from '../requests/remote-connection.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { FeedStreams } from '../streams/feed-streams.ts';
import type { SightingUseCases } from '../../../features/hypervisors/sightings/use-cases.ts';
import { dnsGroupsOf } from '../../../features/hypervisors/hosts/bindings.ts';
import { HostVmViews, viewBinding, viewHost, viewHypervisor } from '../views/host-view.ts';

/** The handlers of hosts and their agents. */
export function hostHandlers(
  {
    hosts,
    hypervisors,
    vmCounts,
    hostVms,
    fencedGroups,
    hostFeeds,
    guestReports,
    forcedStarts,
    sightingReports,
    chains,
  }: HostUseCases &
    Pick<SightingUseCases, 'sightingReports'> & { readonly chains: Chains; readonly vmCounts: VmCounts },
  health: Pick<Health, 'phase'>,
): Handlers<typeof HOST_OPERATIONS> {
  const view = new HostVmViews();
  const feeds = new FeedStreams(hostFeeds, health);
  const addNote = (ctx: Context, host: string) => {
    const note = hosts.noteFor(scopeOf(ctx), host);
    if (note !== undefined) ctx.set(NOTE_HEADER, note);
  };

  return {
    'GET /api/v1/hypervisors': async (ctx) => {
      const all = hypervisors.list(scopeOf(ctx));
      const count = await vmCounts.ofSite(scopeOf(ctx));
      const vmsOf = (name: string) => (count ? (count.byHost.get(name) ?? 0) : null);
      await respondAll(
        ctx,
        all.map((each) => viewHypervisor(each, vmsOf(each.name))),
      );
    },

    'POST /api/v1/resume': async (ctx, { query }) => {
      const { hosts, report } = await hypervisors.resume(scopeOf(ctx), query.host);
      const resumption = { resumed: hosts !== undefined, hosts: hosts ?? [], ...(report && { host_wait: report }) };
      respondJson(ctx, 200, resumption satisfies Resumption);
    },

    'GET /api/v1/hosts': async (ctx) => {
      await respondAll(ctx, hosts.list(scopeOf(ctx)).map(viewHost));
    },

    'GET /api/v1/hosts/{host}': async (ctx, { params }) => {
      const host = viewHost(await hosts.get(scopeOf(ctx), params.host));
      const fenced_vms = fencedGroups.vmsOf(scopeOf(ctx), params.host);
      const problems = scopeOf(ctx).host !== undefined && {
        vm_problems: viewVmProblems(await chains.problems(scopeOf(ctx))),
      };
      respondJson(ctx, 200, { ...host, ...(fenced_vms.length > 0 && { fenced_vms }), ...problems });
    },

    'PUT /api/v1/hosts/{host}': async (ctx, { params, body }) => {
      const { problems = [], confirmed = [], kept = [], missing = [], recovered_from } = body;
      if (body.problem_details && body.problem_details.length !== problems.length) {
        throw invalid('problem_details', 'it must have one entry for each of problems');
      }
      const recoveredFrom = recovered_from === undefined ? undefined : timeField('recovered_from', recovered_from);
      const report = {
        bindings: body.bindings,
        subnets: body.subnets,
        peers: body.peers,
        defined: body.defined,
        settings: body.settings,
        filter: body.filter?.map(({ vm_id, kind, vrf, mac, ip, blocked, past }, index) => ({
          vm_id,
          kind,
          vrf,
          mac,
          ...(kind === 'address' && { ip: ipField(`filter[${index}].ip`, ip ?? '') }),
          blocked,
          ...(past && { past }),
        })),
        inventory: body.inventory?.map(guestOf),
        problems,
        problem_details: body.problem_details?.map(detailsOf),
        addresses: body.addresses?.map((ip, index) => ipField(`addresses[${index}]`, ip)),
        confirmed,
        listHolds: ctx.get('X-List-Holds') !== 'false',
        kept,
        missing,
        unserved: body.unserved?.map(({ mac, ...nic }, index) => ({
          ...nic,
          mac: macField(`unserved[${index}].mac`, mac),
        })),
        recoveredFrom,
        disputed: body.disputed && {
          restoredAt: timeField('disputed.restored_at', body.disputed.restored_at),
          addresses: body.disputed.addresses.map(({ vm_id, vrf, ip, mac }, index) => ({
            vm_id,
            vrf,
            ip: ipField(`disputed.addresses[${index}].ip`, ip),
            ...(mac !== undefined && { mac: macField(`disputed.addresses[${index}].mac`, mac) }),
          })),
        },
        reportsGuests: body.reports_guests,
        connection: remoteConnectionOf(ctx.req.socket),
        epoch: requestEpochOf(ctx),
      };

      const pins = (body.pins ?? []).map(({ binding, addresses }, list) => ({
        binding,
        addresses: addresses.map(({ ip, mac }, index) => ({
          ip: ipField(`pins[${list}].addresses[${index}].ip`, ip),
          mac: mac === undefined ? undefined : macField(`pins[${list}].addresses[${index}].mac`, mac),
        })),
      }));

      const { host, bindings, resolversOf, guardedOf, peers, disputed } = await hosts.report(
        scopeOf(ctx),
        agentOf(ctx, params.host),
        report,
      );
      const resolved = pins.map(({ binding, addresses }) => ({
        networks: bindings[binding]?.networks ?? [],
        addresses,
      }));
      await sightingReports.recordPins(scopeOf(ctx), host.name, resolved);

      const dnsGroups = dnsGroupsOf(bindings);
      const views = bindings.map((binding) => viewBinding(binding, resolversOf, guardedOf, dnsGroups));
      const optional = { ...(peers && { peers }), ...(disputed && { disputed: [...disputed] }) };
      addNote(ctx, params.host);
      respondJson(ctx, 200, { ...viewHost(host), bindings: views, ...optional } satisfies RegisteredHost);
    },

    'DELETE /api/v1/hosts/{host}': async (ctx, { params }) => {
      await hypervisors.remove(scopeOf(ctx), params.host);
      respondEmpty(ctx);
    },

    'POST /api/v1/hosts/{host}/declare-dead': async (ctx, { params, query: { force = false } }) => {
      respondJson(ctx, 200, viewHost(await hypervisors.retire(scopeOf(ctx), params.host, { force })));
    },

    'POST /api/v1/hosts/{host}/replace': async (ctx, { params, query: { force = false } }) => {
      respondJson(ctx, 200, viewHost(await hosts.replace(scopeOf(ctx), params.host, { force })));
    },

    'GET /api/v1/hosts/{host}/feed': (ctx, { params: { host } }) => feeds.respond(ctx, { host }),

    'POST /api/v1/hosts/{host}/feed': (ctx, { params: { host }, body: { known } }) =>
      feeds.respond(ctx, { host, known }),

    'POST /api/v1/hosts/{host}/guests': async (ctx, { params, body }) => {
      for (const [index, { ip }] of body.addresses?.entries() ?? []) addressField(`addresses[${index}].ip`, ip);
      await guestReports.record(scopeOf(ctx), agentOf(ctx, params.host), body);
      respondEmpty(ctx);
    },

    'POST /api/v1/hosts/{host}/forced-starts': async (ctx, { params, body: { age, ...body } }) => {
      for (const [index, { ip }] of body.addresses.entries()) addressField(`addresses[${index}].ip`, ip);
      const guest = { ...body, macs: body.macs.map((mac, index) => macField(`macs[${index}]`, mac)) };
      const scope = scopeOf(ctx);
      const agent = agentOf(ctx, params.host);
      const { disputed, other_host = null } = await (age === undefined
        ? forcedStarts.check(scope, agent, guest)
        : forcedStarts.record(scope, agent, guest, age));
      respondJson(ctx, 200, { disputed, other_host });
    },

    'GET /api/v1/hosts/{host}/vms/{vm_id}': async (ctx, { params, query }) => {
      const scope = scopeOf(ctx);
      const agent = agentOf(ctx, params.host);
      const vm = await hostVms.get(scope, agent, params.vm_id);
      const body = view.vm(vm);
      if (query.history) body.kept_all_addresses = await hostVms.hasKeptAllAddresses(scope, agent, vm);
      respondJson(ctx, 200, body);
    },

    'PUT /api/v1/hosts/{host}/vms/{vm_id}': async (
      ctx,
      { params, body: { reason, hostname, force = false, ...body } },
    ) => {
      const nics = body.nics.map((nic, index) => ({ ...nic, mac: macField(`nics[${index}].mac`, nic.mac) }));
      const request = {
        vmId: params.vm_id,
        reason,
        hostname: hostname === '' ? undefined : hostname,
        force,
        runningFor: body.running_for,
        nics,
        epoch: requestEpochOf(ctx),
      };
      const vm = await hostVms.declare(scopeOf(ctx), agentOf(ctx, params.host), request);
      addNote(ctx, params.host);
      respondJson(ctx, 200, view.vm(vm));
    },

    'PATCH /api/v1/hosts/{host}/vms/{vm_id}': async (ctx, { params, body: { hostname, migration, renew, hold } }) => {
      for (const [index, { ip }] of hold?.entries() ?? []) addressField(`hold[${index}].ip`, ip);
      const change = {
        vmId: params.vm_id,
        epoch: requestEpochOf(ctx),
        hostname: hostname === '' ? undefined : hostname,
        migration,
        renew,
        hold: hold?.map(({ mac, ...place }, index) => ({
          ...place,
          mac: mac === undefined ? undefined : macField(`hold[${index}].mac`, mac),
        })),
      };
      respondJson(ctx, 200, view.vm(await hostVms.update(scopeOf(ctx), agentOf(ctx, params.host), change)));
    },

    'DELETE /api/v1/hosts/{host}/vms/{vm_id}': async (ctx, { params, query }) => {
      const mac = query.mac === undefined ? undefined : macField('mac', query.mac);
      const isTransient = ctx.get('X-Transient') === 'true';
      const release = { vmId: params.vm_id, epoch: requestEpochOf(ctx), mac, isTransient };
      respondJson(ctx, 200, view.vm(await hostVms.release(scopeOf(ctx), agentOf(ctx, params.host), release)));
    },
  };
}

/** Leaves out unknown fields, which must not be stored. */
function detailsOf({ kind, vm_id, hostname, ip, networks, is_starting }: ProblemDetails): ProblemDetails {
  return {
    kind,
    ...(vm_id !== undefined && { vm_id }),
    ...(hostname !== undefined && { hostname }),
    ...(ip !== undefined && { ip }),
    ...(networks && { networks }),
    ...(is_starting && { is_starting }),
  };
}

/** Leaves out unknown fields too. */
function guestOf(guest: ConfiguredGuest, index: number): ConfiguredGuest {
  const { vm_id, vmid, kind, name, host, left_out, skipped, problem, problem_kind } = guest;
  const addresses = guest.addresses?.map(({ vrf, ip, mac, dormant }, at) => ({
    vrf,
    ip: ipField(`inventory[${index}].addresses[${at}].ip`, ip),
    mac,
    ...(dormant && { dormant }),
  }));
  return {
    vm_id,
    vmid,
    kind,
    name,
    host,
    ...(addresses && { addresses }),
    ...(left_out && { left_out }),
    ...(skipped && { skipped }),
    ...(problem_kind && { problem_kind }),
    ...(problem !== undefined && { problem }),
  };
}

/** Returns an address in its canonical form. */
function ipField(field: string, text: string): string {
  const { family, value } = addressField(field, text);
  return formatAddress(family, value);
}
