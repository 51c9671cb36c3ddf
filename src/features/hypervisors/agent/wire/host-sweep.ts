import { type Device, MAX_AGE } from '../../../../api/schemas/sightings.ts';
import type { Client } from '../../../../client/client.ts';
import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { PoolError } from '../../../../base/errors.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../../base/net/vrf.ts';
import type { AgentSettings } from '../settings.ts';
import { attachmentTo } from './probe.ts';
import { requireSweepable, type SweepAnswer, sweepSubnet } from './sweep.ts';

/**
 * Sweeps networks that this host serves, and reports the devices that answer. Its agent must have registered.
 *
 * @param cidrs empty: all IPv4 networks
 * @throws PoolError `usage`, and as {@link sweepSubnet}; ApiError, Unreachable
 */
export async function sweepServed(
  { hosts }: Client,
  { host, bindings }: AgentSettings,
  cidrs: readonly string[],
): Promise<Device[]> {
  const served = (await hosts.get(host)).networks.filter(({ cidr }) => !cidr.includes(':'));
  const unknown = cidrs.find((text) => !served.some(({ cidr }) => cidr === text));
  if (served.length === 0) {
    throw new PoolError('usage', `${host} serves no IPv4 network: add one to a binding of its agent`);
  }
  if (unknown !== undefined) {
    const text = `${host} serves no IPv4 network ${unknown}: choose from ${served.map(({ cidr }) => cidr).join(', ')}`;
    throw new PoolError('usage', text);
  }

  const own = readOwnAddresses();
  const targets = served.flatMap(({ vrf, cidr: text }) => {
    const cidr = cidrs.length === 0 || cidrs.includes(text) ? parseCidr(text) : undefined;
    if (!cidr) return [];
    const bridges = bindings.flatMap((binding) => ((binding.vrf ?? DEFAULT_VRF) === vrf && binding.bridge) || []);
    const device = bridges.find((bridge) => attachmentTo(cidr, own, bridge));
    requireSweepable(cidr, device);
    return [{ vrf, cidr, device }];
  });

  // An empty report shows whether the token may report, before any probe is sent.
  await hosts.reportSightings(host, {});

  const found: Device[] = [];
  for (const { vrf, cidr, device } of targets) {
    const onAnswers = async (answers: readonly SweepAnswer[]) => {
      const seen = answers.map(({ ip, mac, age }) => ({
        vrf,
        ip,
        mac,
        source: 'neighbor' as const,
        age: Math.min(age, MAX_AGE),
      }));
      await hosts.reportSightings(host, { seen });
    };
    for (const { ip, mac } of await sweepSubnet(cidr, { device, onAnswers })) found.push({ vrf, ip, mac });
  }
  return found;
}
