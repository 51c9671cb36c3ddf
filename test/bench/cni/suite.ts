import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quoted } from '../../support/programs/machine.ts';
import { CURL, startCurl } from '../peers/calls/curl.ts';
import { cniAdd, startHostLocal, writeConfig } from '../peers/calls/host-local.ts';
import { Meter } from '../peers/calls/meter.ts';
import { Place } from '../peers/place.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

interface Size {
  /** The addresses that are already allocated. */
  readonly held: number;
  /** The size of the port mappings in the configuration. */
  readonly kilobytes: number;
}

/** CPU time of one ADD in milliseconds; each spread is over the rounds. */
interface Row extends Size {
  readonly hostLocal: Spread;
  readonly curl: Spread;
  readonly plugin: Spread;
  /** The plugin ÷ curl, in the same round. */
  readonly ratio: Spread;
  readonly server: Spread;
}

const PLUGIN = fileURLToPath(new URL('../../../config/cni/ippool', import.meta.url));
const MAX_CALLS = 20;
const SIZES: readonly Size[] = [
  { held: 0, kilobytes: 0 },
  { held: 0, kilobytes: 4 },
  { held: 0, kilobytes: 100 },
  { held: 20_000, kilobytes: 0 },
];
const QUICK_SIZES: readonly Size[] = [
  { held: 0, kilobytes: 4 },
  { held: 500, kilobytes: 0 },
];

/** The CNI plugin beside a bare curl and host-local. Needs Linux and `npm run test:setup`. */
export const cni: Suite<readonly Row[]> = {
  async measure({ quick, rounds, seconds, folder }, progress) {
    const place = new Place(folder);
    const rows: Row[] = [];
    try {
      for (const size of quick ? QUICK_SIZES : SIZES) {
        progress(`${size.held} addresses, and ${size.kilobytes} kB of port mappings`);
        const meters = await startMeters(place, size);
        try {
          for (const meter of Object.values(meters)) await meter.warmUp(quick ? 2 : MAX_CALLS, seconds);
          for (let round = 1; round <= rounds; round++) {
            progress(`round ${round}`);
            for (const meter of Object.values(meters)) await meter.measure();
          }
          rows.push(rowOf(size, meters));
        } finally {
          await meters.plugin.product.stop();
        }
      }
      return rows;
    } finally {
      place.close();
    }
  },

  tables: (rows) => [
    {
      title: 'CPU time of one CNI ADD, ms',
      head: [
        'allocated before',
        'port mappings, kB',
        'host-local',
        'bare curl',
        'ippool plugin',
        'plugin ÷ curl',
        'ippool server',
      ],
      rows: rows.map(({ held, kilobytes, hostLocal, curl, plugin, ratio, server }) => [
        formatNumber(held, 0),
        formatNumber(kilobytes, 0),
        ...[hostLocal, curl, plugin].map((spread) => formatSpread(spread, 1)),
        formatSpread(ratio, 2),
        formatSpread(server, 1),
      ]),
      notes: [
        'The bare curl sends the same request as the plugin. The goal is a ratio near 1, and the same cost with 20,000 allocated.',
        'The programs alternate. The time of a plugin includes its child processes.',
      ],
    },
  ],
  plots: () => [],
};

type Meters = Readonly<Record<'hostLocal' | 'curl' | 'plugin', Meter>>;

/** The plugin and the bare curl share one server. */
async function startMeters(place: Place, { held, kilobytes }: Size): Promise<Meters> {
  const hostLocal = await startHostLocal(place, held, kilobytes);
  const ippool = await startCurl(place, held);
  const ipam = { type: 'ippool', server: ippool.url, host: 'hv1' };
  const config = writeConfig(mkdtempSync(join(place.folder, 'cni-')), ipam, kilobytes);
  const plugin = { ...ippool, ...cniAdd(PLUGIN, config) };
  const line = (n: number) =>
    `${CURL} -H 'CNI-ContainerID: curl-${n}' -H 'CNI-Ifname: eth0' --data-binary @- ` +
    `${ippool.url}/cni/v1/ADD <${quoted(config)}`;
  return {
    hostLocal: new Meter(hostLocal, held),
    curl: new Meter({ ...plugin, line }, held),
    plugin: new Meter(plugin, held),
  };
}

function rowOf(size: Size, { hostLocal, curl, plugin }: Meters): Row {
  const cpuOf = ({ samples }: Meter) => spreadOf(samples.map(({ cpu }) => cpu));
  return {
    ...size,
    hostLocal: cpuOf(hostLocal),
    curl: cpuOf(curl),
    plugin: cpuOf(plugin),
    ratio: spreadOf(plugin.samples.map(({ cpu }, round) => cpu / (curl.samples[round]?.cpu ?? Number.NaN))),
    server: spreadOf(plugin.samples.map(({ server }) => server)),
  };
}
