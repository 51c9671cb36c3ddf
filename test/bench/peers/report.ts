import { formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Table } from '../table.ts';
import type { Sample } from './peer.ts';

/** All rounds of one case. */
export interface Samples {
  readonly load: string;
  readonly callers: number | undefined;
  readonly samples: readonly Sample[];
}

export interface Measured {
  readonly name: string;
  readonly unit: string;
  readonly keeps: string;
  readonly note: string;
  readonly cases: readonly Samples[];
}

export interface Figures {
  readonly name: string;
  readonly unit: string;
  readonly keeps: string;
  readonly note: string;
  readonly cases: readonly {
    readonly load: string;
    readonly firstRate: Spread;
    readonly rate: Spread;
    readonly cpu: Spread;
    readonly clientCpu: Spread;
    /** ippool ÷ peer, with the same number of callers in the same round. */
    readonly firstRatio: Spread;
    readonly ratio: Spread;
  }[];
}

export function figuresOf(ippool: Measured, peers: readonly Measured[]): Figures[] {
  return [ippool, ...peers].map(({ cases, ...peer }) => ({
    ...peer,
    cases: cases.map(({ load, callers, samples }) => {
      const own = peer.name === ippool.name ? undefined : ippool.cases.find((other) => other.callers === callers);
      const spread = (key: keyof Sample) => spreadOf(samples.map((sample) => sample[key] ?? Number.NaN));
      const ratio = (key: keyof Sample) =>
        spreadOf(
          samples.map((sample, round) => (own?.samples[round]?.[key] ?? Number.NaN) / (sample[key] ?? Number.NaN)),
        );
      return {
        load,
        firstRate: spread('firstRate'),
        rate: spread('rate'),
        cpu: spread('cpu'),
        clientCpu: spread('clientCpu'),
        firstRatio: ratio('firstRate'),
        ratio: ratio('rate'),
      };
    }),
  }));
}

/** @param missing a sentence for each unavailable peer */
export function peersTable(
  figures: readonly Figures[],
  missing: readonly string[],
  { rounds, seconds }: { readonly rounds: number; readonly seconds: number },
): Table {
  return {
    title: 'Clients that keep their connections open',
    head: [
      '',
      'load',
      'unit',
      'kept',
      'first second',
      'sustained',
      'server, µs',
      'client, µs',
      'ippool ÷ it, first',
      'ippool ÷ it, sustained',
    ],
    rows: figures.flatMap(({ name, unit, keeps, cases }) =>
      cases.map(({ load, firstRate, rate, cpu, clientCpu, firstRatio, ratio }) => [
        name,
        load,
        unit,
        keeps,
        ...[firstRate, rate].map((each) => formatSpread(each, each.median < 100 ? 1 : 0)),
        ...[cpu, clientCpu].map((each) => formatSpread(each, 0)),
        ...[firstRatio, ratio].map((each) => formatSpread(each, each.median < 10 ? 2 : 0)),
      ]),
    ),
    notes: [
      ...figures.map(({ note }) => note),
      `Median (lowest–highest) of ${rounds} interleaved round${rounds === 1 ? '' : 's'}. The rates are units a second: in the first second after the other products' turn, and in the next ${seconds} s. The CPU times are for one unit at the sustained rate. Clients and servers share the cores.`,
      ...missing,
    ],
  };
}
