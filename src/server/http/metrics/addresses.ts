import { type AddressCount, COUNTED_STATES } from '../../../features/ipam/reports/address-counts.ts';
import { nextSlice } from '../../../base/timing/time-slicer.ts';
import type { Room } from '../../../core/pool/decide/choice/room.ts';

const NAME = 'ippool_addresses';
const OUTSIDE_NAME = 'ippool_allocated_outside_ranges';
const POOL_NAME = 'ippool_pool_addresses';
const FITS_NAME = 'ippool_fits';
const RATIO_NAME = 'ippool_fits_ratio';
/** How many networks are formatted in one turn of the event loop. */
const SLICE = 250;

/**
 * Formats the address metrics in Prometheus's text format, with five lines per network and three per pool. The library would block all
 * allocations for 40 ms with 1,000 networks. This function takes a tenth of that time, and works in slices.
 */
export async function addressLines(counts: readonly AddressCount[]): Promise<string> {
  let text = headOf(NAME, 'Addresses by state, per network, or per tenant if there are more than 1,000 networks');
  let outside = headOf(
    OUTSIDE_NAME,
    'Allocated addresses outside the ranges or in a reservation that names no VM, which do not make a network any fuller',
  );
  let pools = headOf(POOL_NAME, 'Addresses by state, per pool');

  for (const [index, count] of counts.entries()) {
    if (index % SLICE === SLICE - 1) await nextSlice();
    const { family, network, tenant = '' } = count;
    const labels = network ? labelsOf(network, family) : `tenant="${escape(tenant)}",family="${family}"`;

    for (const state of COUNTED_STATES) {
      text += `${NAME}{${labels},state="${state}"} ${count[state]}\n`;
    }
    outside += `${OUTSIDE_NAME}{${labels}} ${count.outsideRanges}\n`;
    for (const { name, isDefault, allocated, available: free, cooling } of count.pools ?? []) {
      const own = `${labels},pool="${escape(name)}",default="${isDefault}"`;
      for (const [state, value] of Object.entries({ allocated, free, cooling })) {
        pools += `${POOL_NAME}{${own},state="${state}"} ${Number(value)}\n`;
      }
    }
  }
  return text + outside + pools;
}

/** Formats how many new VMs fit. The ratio lacks the label `limit`, because a change of the limit would restart an alert. */
export async function roomLines(rooms: readonly Room[]): Promise<string> {
  let counts = headOf(FITS_NAME, 'How many more VMs would get an address, per network and per pool');
  let ratios = headOf(RATIO_NAME, 'The share of the capacity or quota that new VMs can still get');

  for (const [index, { network, pool, fits, outOf, limit, isWatched }] of rooms.entries()) {
    if (index % SLICE === SLICE - 1) await nextSlice();
    const labels = labelsOf(network, network.cidr.family) + (pool ? `,pool="${escape(pool.settings.name)}"` : '');
    counts += `${FITS_NAME}{${labels},limit="${limit}"} ${Number(fits)}\n`;
    if (isWatched) ratios += `${RATIO_NAME}{${labels}} ${fits === 0n ? 0 : Number(fits) / Number(outOf)}\n`;
  }
  return counts + ratios;
}

function headOf(name: string, help: string): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n`;
}

/** `join` makes one flat string. The pieces of a template would be copied one by one for each line that has these labels. */
function labelsOf({ id, vrf, cidrText }: NonNullable<AddressCount['network']>, family: number): string {
  return [`network="${escape(id)}"`, `vrf="${escape(vrf)}"`, `cidr="${cidrText}"`, `family="${family}"`].join();
}

function escape(text: string): string {
  return /[\\"\n]/.test(text) ? text.replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n') : text;
}
