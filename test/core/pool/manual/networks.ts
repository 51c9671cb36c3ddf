import type { Random } from '../../../faults/random.ts';
import type { Network, Pool } from './state.ts';

export const VMS: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f'];
export const NICS: readonly string[] = ['', 'eth0', 'eth1'];
export const macOf = (vm: string, nic: string): string => `52:54:00:00:0${vm}:0${NICS.indexOf(nic)}`;
export const rangeOf = (ips: readonly string[]): string => `${ips[0]}-${ips.at(-1)}`;

const listOf = (length: number, ipAt: (index: number) => string) => Array.from({ length }, (_, index) => ipAt(index));

/** Three tiny networks with random settings, each as the model has it and as the request that adds it. */
export function randomNetworks(random: Random): { network: Network; body: object }[] {
  const length = random.pick([29, 29, 28]);
  return [
    { name: 'four', cidr: `10.0.0.0/${length}`, ips: listOf(2 ** (32 - length) - 2, (at) => `10.0.0.${at + 1}`) },
    { name: 'six', cidr: 'fd00::/125', ips: listOf(7, (at) => `fd00::${at + 1}`) },
    { name: 'micro', cidr: '10.1.0.0/27', ips: listOf(8, (at) => `10.1.0.${4 * at + 2}`) },
  ].map(({ name, cidr, ips }) => {
    const hasSubnets = name === 'micro';
    const sometimes = (some: string[]) => (random.below(3) === 0 ? some : []);
    const oneAddress = () => sometimes([random.pick(ips.slice(1))]);
    const poolOf = (some: string[]): Pool => ({
      ips: some,
      strategy: random.pick(['round-robin', 'round-robin', 'round-robin', 'lowest', 'random']),
      cooldown: random.pick([0, 0, 15, 60]),
    });
    const excluded = oneAddress();
    const servers = oneAddress();
    const fixed = name === 'four' ? oneAddress() : [];
    const outsideRanges = sometimes(ips.slice(0, 2));
    const pooled = sometimes(ips.slice(-2));
    const main = poolOf(ips.filter((ip) => !pooled.includes(ip)));
    const pools = pooled.length > 0 ? [{ ...poolOf(pooled), name: 'top' }] : [];
    const network: Network = {
      name,
      ips,
      outsideRanges,
      servers,
      excluded: hasSubnets ? excluded : [ips[0]!, ...excluded],
      fixedMacs: Object.fromEntries(fixed.map((ip) => [ip, macOf('a', random.pick(NICS))])),
      pools: [main, ...pools],
      policy: random.pick(['refuse', 'oldest']),
      stickySeconds: random.pick([0, 40, 1000, 1000]),
      hasSubnets,
      allocations: [],
      reservations: [],
      cooling: [],
      sticky: [],
      previous: [],
    };
    const body = {
      name,
      cidr,
      excluded,
      dns_servers: servers,
      fixed_macs: network.fixedMacs,
      ...(hasSubnets ? { subnet_length: 30 } : { gateway: 'first', unique_mac: true }),
      ...(outsideRanges.length > 0 && { ranges: [hasSubnets ? '10.1.0.8-10.1.0.31' : rangeOf(ips.slice(2))] }),
      pools: pools.map((pool) => ({
        name: pool.name,
        range: rangeOf(pool.ips),
        strategy: pool.strategy,
        cooldown_seconds: pool.cooldown,
      })),
      strategy: main.strategy,
      cooldown_seconds: main.cooldown,
      cooldown_policy: network.policy,
      sticky_seconds: network.stickySeconds,
    };
    return { network, body };
  });
}
