import type { HOST_LIST_OPERATIONS } from '../../../api/operations/host-lists.ts';
import type { OfferResponse, ReconcileResponse } from '../../../api/schemas/host-lists.ts';
import { DEFAULT_GRACE_SECONDS } from '../../../api/values/limits.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import type { MissingAllocation } from '../../../core/host-lists/release.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { ignoredOf, withIgnored } from '../ignored-warnings.ts';
import { liveListOf, offeredEntriesOf } from '../requests/live-list.ts';
import { encodeInParts, respondJson, respondParts } from '../respond.ts';
import { addWarnings } from '../warning.ts';

interface Services {
  readonly hostLists: HostLists;
}

/** The handlers of a host's list of VMs, and of a hook's offer. */
export function hostListHandlers({ hostLists }: Services): Handlers<typeof HOST_LIST_OPERATIONS> {
  const ids = new AllocationIds();
  const hostsOf = (host: string | undefined) => (host === undefined ? undefined : new Set([host]));

  return {
    'POST /api/v1/reconcile': async (ctx, { body }) => {
      const { network, vrf, scope, grace_seconds = DEFAULT_GRACE_SECONDS, dry_run = true, force = false } = body;
      const { checked, missing, ...findings } = await hostLists.reconcile(scopeOf(ctx), {
        live: liveListOf(body),
        hosts: hostsOf(body.host),
        network: network ?? undefined,
        vrf: vrf ?? undefined,
        vmIdPrefix: scope?.vm_id_prefix,
        tag: scope?.tag,
        allowsEmpty: body.allow_empty,
        isComplete: body.complete,
        sparesMost: body.spare_most,
        graceSeconds: grace_seconds,
        dryRun: dry_run,
        force,
      });
      addWarnings(ctx, ...(findings.warnings ?? []));

      // `missing` may have every allocation of the site, so it is encoded in slices.
      const released = (await new TimeSlicer().filter(missing, (one) => one.released)).length;
      const before = JSON.stringify({ dry_run, checked } satisfies Partial<ReconcileResponse>);
      const after = JSON.stringify(
        withIgnored({ released, ...findings } satisfies Partial<ReconcileResponse>, ignoredOf(ctx)),
      );
      const entries = await encodeInParts(missing, (one) => viewMissing(one, ids.of(one)));
      const head = Buffer.from(`${before.slice(0, -1)},"missing":[`);
      respondParts(ctx, 200, [head, ...entries, Buffer.from(`],${after.slice(1)}`)]);
    },

    'POST /api/v1/reconcile/offer': async (ctx, { body }) => {
      const live = offeredEntriesOf(body.allocations);
      const offered = { live, hosts: hostsOf(body.host), isComplete: body.complete };
      const findings = await hostLists.offer(scopeOf(ctx), offered);
      respondJson(ctx, 200, findings satisfies OfferResponse);
    },
  };
}

function viewMissing(
  { network, allocation, missing_since, due, released }: MissingAllocation,
  id: string,
): ReconcileResponse['missing'][number] {
  const { offset, vm_id, nic } = allocation;
  return {
    id,
    network_id: network.id,
    vrf: network.vrf,
    ip: network.ipAt(offset),
    vm_id,
    nic,
    missing_since: new Date(missing_since).toISOString(),
    due,
    released,
  };
}
