import type { Outcome } from './site.ts';

export interface Case {
  readonly title: string;
  /** By name. Each also gets the DNS server of {@link USUAL}, unless it names its own. */
  readonly networks: Readonly<Record<string, { readonly cidr: string; readonly [field: string]: unknown }>>;
  /** The addresses of the host's bridge, which also has a route to each network. */
  readonly bridge: readonly string[];
  /** The default is one NIC in all networks. */
  readonly nics?: readonly { readonly networks: readonly string[]; readonly [field: string]: unknown }[];
  /** What every consumer configures, beyond {@link USUAL}. */
  readonly expected: Partial<Outcome>;
  /** The consumers that configure something else, and the warning that must say so. */
  readonly except?: readonly (readonly [
    consumers: readonly string[],
    differences: Partial<Outcome>,
    warning: RegExp,
  ])[];
}

export const DHCP = ['udhcpc', 'dhclient', 'networkd-dhcp'];
const YAML = ['netplan', 'cloud-init', 'cloud-init-netplan'];
const CNI = ['cni-1.0.0', 'cni-1.1.0'];
export const STATIC = ['networkd', ...YAML, ...CNI];
export const USUAL = { dns: ['10.9.0.53'], search: [], ntp: [], mtu: 1500 };

const MANY_ROUTES = Array.from({ length: 28 }, (_, index) => ({ to: `10.200.0.${index + 10}/32`, via: '10.7.0.1' }));
const NO_ROUTES_BY_CNI = [['cni-1.0.0'], { routes: [] }, /routes via .* are left out.*cniVersion/] as const;

export const CASES: readonly Case[] = [
  {
    title: 'routes, resolvers, search domains, NTP servers, and the MTU',
    networks: {
      lan: {
        cidr: '10.1.0.0/24',
        gateway: '10.1.0.1',
        routes: [{ to: '10.8.0.0/16', via: '10.1.0.254' }],
        dns_servers: ['10.9.0.53', '10.9.0.54'],
        domain: 'vm.test',
        search_domains: ['corp.test', 'no'],
        ntp_servers: ['10.9.0.123'],
        mtu: 1400,
      },
    },
    bridge: ['10.1.0.1/24'],
    expected: {
      addresses: ['10.1.0.2/24'],
      routes: ['10.8.0.0/16 via 10.1.0.254 dev eth0', 'default via 10.1.0.1 dev eth0'],
      dns: ['10.9.0.53', '10.9.0.54'],
      search: ['vm.test', 'corp.test', 'no'],
      ntp: ['10.9.0.123'],
      mtu: 1400,
    },
    except: [
      [YAML, { ntp: [] }, /NTP servers/],
      [CNI, { ntp: [], mtu: 1500 }, /mtu to 1400.*NTP servers/],
    ],
  },
  {
    title: 'a /31',
    networks: { pair: { cidr: '10.2.0.0/31', gateway: '10.2.0.1' } },
    bridge: ['10.2.0.1/31'],
    expected: { addresses: ['10.2.0.0/31'], routes: ['default via 10.2.0.1 dev eth0'] },
  },
  {
    title: 'a /32 with a gateway on the link',
    networks: {
      rented: { cidr: '203.0.113.8/29', gateway: '198.51.100.1', gateway_on_link: true, point_to_point: true },
    },
    bridge: ['198.51.100.1/32'],
    nics: [{ networks: ['rented'], ips: ['203.0.113.10'] }],
    expected: { addresses: ['203.0.113.10/32'], routes: ['default via 198.51.100.1 dev eth0'] },
    except: [NO_ROUTES_BY_CNI],
  },
  {
    title: 'routes whose next hop is outside the network',
    networks: {
      hop: {
        cidr: '203.0.113.4/30',
        gateway: null,
        excluded: ['203.0.113.6'],
        routes: ['0.0.0.0/0', '10.8.0.0/16'].map((to) => ({ to, via: '198.51.100.254' })),
      },
    },
    bridge: ['198.51.100.254/32', '203.0.113.6/30'],
    expected: {
      addresses: ['203.0.113.5/30'],
      routes: ['10.8.0.0/16 via 198.51.100.254 dev eth0', 'default via 198.51.100.254 dev eth0'],
    },
    except: [NO_ROUTES_BY_CNI],
  },
  ...['fe80::1', 'fd00:99::1'].map((gateway, index) => ({
    title: `a /128 with the gateway ${gateway}`,
    networks: {
      [`six${index}`]: { cidr: `fd00:6${index}::/64`, gateway, gateway_on_link: true, point_to_point: true },
    },
    bridge: [`${gateway}/64`],
    nics: [{ networks: [`six${index}`], ips: [`fd00:6${index}::7`] }],
    expected: { addresses: [`fd00:6${index}::7/128`], routes: [`default via ${gateway} dev eth0`] },
  })),
  {
    title: 'a primary NIC',
    networks: {
      back: { cidr: '10.3.0.0/24', gateway: '10.3.0.1', routes: [{ to: '10.8.0.0/16', via: '10.3.0.1' }] },
      front: { cidr: '10.4.0.0/24', gateway: '10.4.0.1' },
    },
    bridge: ['10.3.0.1/24', '10.4.0.1/24'],
    nics: [{ networks: ['back'] }, { networks: ['front'], primary: true }],
    expected: {
      addresses: ['10.3.0.2/24', '10.4.0.2/24'],
      routes: ['10.8.0.0/16 via 10.3.0.1 dev eth0', 'default via 10.4.0.1 dev eth1'],
    },
  },
  {
    title: "the gateway of one of a NIC's networks",
    networks: {
      private: { cidr: '10.5.0.0/24', gateway: '10.5.0.1' },
      public: { cidr: '10.6.0.0/24', gateway: '10.6.0.1' },
    },
    bridge: ['10.5.0.1/24', '10.6.0.1/24'],
    nics: [{ networks: ['private', 'public'], primary_networks: ['public'] }],
    expected: { addresses: ['10.5.0.2/24', '10.6.0.2/24'], routes: ['default via 10.6.0.1 dev eth0'] },
    except: [[DHCP, { addresses: ['10.6.0.2/24'] }, /only one of/]],
  },
  {
    title: '28 routes',
    networks: { many: { cidr: '10.7.0.0/24', gateway: '10.7.0.1', routes: MANY_ROUTES } },
    bridge: ['10.7.0.1/24'],
    expected: {
      addresses: ['10.7.0.2/24'],
      routes: [...MANY_ROUTES.map(({ to }) => to.replace('/32', '')), 'default'].map(
        (to) => `${to} via 10.7.0.1 dev eth0`,
      ),
    },
    except: [[DHCP, { routes: ['default via 10.7.0.1 dev eth0'] }, /leaves out all routes/]],
  },
];
