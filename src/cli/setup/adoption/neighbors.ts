import { sweep } from '../../../agent/wire/sweep.ts';
import { parseCidr } from '../../../net/cidr.ts';
import type { Segment } from '../record.ts';
import { refusal } from '../steps.ts';

/** Asks every IPv4 address of a bridge who has it. A host rarely talks to its guests, so its neighbor table lacks most of them. */
export async function sweepBridge({ bridge, networks }: Segment): Promise<{ ip: string; mac: string }[]> {
  const answers = [];
  try {
    for (const cidr of networks.map((network) => parseCidr(network.cidr)))
      if (cidr?.family === 4) answers.push(await sweep(cidr, { device: bridge }));
  } catch (error) {
    throw refusal(`${(error as Error).message}, or omit --sweep`);
  }
  return answers.flat();
}
