import { type AddressCount, COUNTED_STATES } from '../../../features/ipam/reports/address-counts.ts';
import { nextSlice } from '../../../base/timing/time-slicer.ts';

const NAME = 'ippool_addresses';
const OUTSIDE_NAME = 'ippool_allocated_outside_ranges';
const POOL_NAME = 'ippool_pool_addresses';
/** How many networks are formatted in one turn of the event loop. */
const SLICE = 250;

/**
 * Formats the address metrics in Prometheus's text format, with five lines per network and three per pool. prom-client would block all
 * allocations for 40 ms with 1,000 networks. This function takes a tenth of that time, and works in slices.
 */
export async function addressLines(counts: readonly AddressCount[]): Promise<string> {
  let text = `# HELP ${NAME} Addresses by state, per network, or per tenant if there are more than 1,000 networks\n# TYPE ${NAME} gauge\n`;
  let outside = `# HELP ${OUTSIDE_NAME} Allocated addresses outside the ranges or in a reservation that names no VM, which do not make a network any fuller\n# TYPE ${OUTSIDE_NAME} gauge\n`;
  let pools = `# HELP ${POOL_NAME} Addresses by state, per pool\n# TYPE ${POOL_NAME} gauge\n`;
  for (const [index, count] of counts.entries()) {
    if (index % SLICE === SLICE - 1) await nextSlice();
    const { family, network, tenant = '' } = count;
    const labels = network
      ? `network="${escape(network.id)}",vrf="${escape(network.vrf)}",cidr="${network.cidrText}"`
      : `tenant="${escape(tenant)}"`;
    for (const state of COUNTED_STATES) {
      text += `${NAME}{${labels},family="${family}",state="${state}"} ${count[state]}\n`;
    }
    outside += `${OUTSIDE_NAME}{${labels},family="${family}"} ${count.outsideRanges}\n`;
    for (const { name, isDefault, allocated, available: free, cooling } of count.pools ?? []) {
      const own = `${labels},family="${family}",pool="${escape(name)}",default="${isDefault}"`;
      for (const [state, value] of Object.entries({ allocated, free, cooling })) {
        pools += `${POOL_NAME}{${own},state="${state}"} ${Number(value)}\n`;
      }
    }
  }
  return text + outside + pools;
}

function escape(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
