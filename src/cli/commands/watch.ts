import type { Client, Event } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { secondOf } from '../views/allocation.ts';
import type { Command } from '../command.ts';
import { formatDetails, newIn } from '../output/details.ts';
import { printable } from '../output/printable.ts';

/** The width of the type column, which fits `reservation_removed`. */
const TYPE_WIDTH = 19;
/** The width of the resource column, which fits an IPv4 address. */
const RESOURCE_WIDTH = 15;

export const watchEvents: Command = {
  words: 'watch',
  group: 'Service',
  help: 'Print changes as they happen, until interrupted',
  flags: [
    {
      name: 'network',
      short: 'n',
      kind: 'text',
      completes: 'network',
      help: 'Only in this network: ID, name, or CIDR',
    },
    { name: 'vrf', kind: 'text', help: 'Only in this VRF' },
    { name: 'tenant', kind: 'text', help: 'Only in the networks of this tenant' },
    { name: 'type', kind: 'text', help: 'Only these types, separated by commas, such as ip_allocated,ip_released' },
    {
      name: 'since',
      kind: 'text',
      help: 'Start at this time: RFC 3339, a date, or 12h for 12 hours ago (default: now)',
    },
  ],
  examples: ['watch', 'watch -n vms --type ip_allocated,ip_released', 'watch --since 2026-01-27 --json'],
  run: async ({ input, out, client, printError }) => {
    const filter = {
      network: input.text('network'),
      vrf: input.text('vrf'),
      tenant: input.text('tenant'),
      type: input.text('type'),
      since: input.time('since', 'past'),
    };

    const service = await client();
    if (filter.tenant !== undefined && (await isUnknownTenant(service, filter.tenant))) {
      out.warn(
        `Tenant ${filter.tenant} does not exist, so there are no events until you add it. See ippool tenant list`,
      );
    }

    let isInterrupted = false;
    const onInterrupted = (error: unknown) => {
      if (!isInterrupted) printError(error); // report each interruption only once
      isInterrupted = true;
    };
    for await (const event of service.watch({ ...filter, onInterrupted })) {
      isInterrupted = false;
      await out.line(out.isJson ? JSON.stringify(event) : lineOf(event));
    }
    return 0;
  },
};

/** Detects a misspelled tenant, which would otherwise look like a tenant without events. */
async function isUnknownTenant({ tokens }: Client, name: string): Promise<boolean> {
  try {
    return !(await tokens.tenants()).some((tenant) => tenant.name === name);
  } catch (error) {
    // A token may be allowed to watch a tenant without being allowed to list tenants.
    if (error instanceof ApiError && error.code === 'forbidden') return false;
    throw error;
  }
}

/** Formats an event as one line. The first columns have fixed widths, because the values of later events are not known yet. */
function lineOf({ timestamp, type, resource, network_id, user, data }: Event): string {
  const { id: _, ...details } = data;
  const rest = formatDetails(newIn({ ...details, network: network_id }, resource));
  const cells = [secondOf(timestamp), type.padEnd(TYPE_WIDTH), resource.padEnd(RESOURCE_WIDTH), `by ${user}`, rest];
  return printable(cells.join('  ')).trimEnd();
}
