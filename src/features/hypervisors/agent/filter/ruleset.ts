// Translates the port filter's rules to nft scripts, and parses nft's listings. The scripts work with nft 1.0.6 and Linux 6.1.
import { formatAddress, parseAddress } from '../../../../base/net/address.ts';
import { normalizeRanges, parseRange } from '../../../../base/net/range.ts';
import { removalOf } from '../../../../base/linux/nft.ts';
import type { FilteredPort, FilterZone, PortRules, PortUse, Rules } from './rules.ts';

export const TABLE = 'bridge ippool';

/** The target address of an IPv6 neighbor advertisement, as a raw payload expression, because nft 1.0.6 lacks `icmpv6 taddr`. */
const TARGET = '@nh,384,128';
const SENDER = 'iifname . ether saddr';
const MAC = /^[\da-f:]{17}$/;

/** The sets in which the kernel records violations. */
export const SEEN: Readonly<Record<string, { readonly kind: PortUse['kind']; readonly type: string }>> = {
  seen4: { kind: 'address', type: 'type ifname . ether_addr . ipv4_addr' },
  seen6: { kind: 'address', type: 'type ifname . ether_addr . ipv6_addr' },
  seen_targets: { kind: 'address', type: `typeof ${SENDER} . ${TARGET}` },
  seen_macs: { kind: 'mac', type: 'type ifname . ether_addr' },
  seen_servers: { kind: 'server', type: 'type ifname . ether_addr' },
};

/** The chains that record a violation, each with the set update that it performs. */
const OBJECTIONS = {
  wrong_arp: `@seen4 { ${SENDER} . arp saddr ip }`,
  wrong4: `@seen4 { ${SENDER} . ip saddr }`,
  wrong6: `@seen6 { ${SENDER} . ip6 saddr }`,
  wrong_target: `@seen_targets { ${SENDER} . ${TARGET} }`,
  wrong_mac: `@seen_macs { ${SENDER} }`,
  server: `@seen_servers { ${SENDER} }`,
} as const;

interface Element {
  readonly set: string;
  readonly key: string;
  /** The text that follows the key in the nft command that adds the element. */
  readonly rest?: string;
}

/** Whether a port can be written in an nft script. nft cannot escape characters, so a port with an unusual name is not filtered. */
export function isExpressible({ name, vmId, mac }: FilteredPort): boolean {
  return /^[\w-]{1,36}$/.test(vmId) && /^[\w.+@=-]{1,15}$/.test(name) && MAC.test(mac);
}

/** Replaces the whole table in one transaction. */
export function replacementOf(rules: Rules): string {
  const seen = Object.entries(SEEN).map(
    ([name, { type }]) => `set ${name} { ${type}; flags dynamic; timeout 10m; size 4096; }`,
  );
  // An update fails when its set is full, which would skip the rest of the rule, so `drop` needs a rule of its own.
  const objections = Object.entries(OBJECTIONS).map(
    ([name, update]) => `chain ${name} { update ${update}; update @news { iifname }; iifname @enforced drop; }`,
  );
  return `${removalOf(TABLE)}table ${TABLE} {
    map ports { type ifname : verdict; }
    set enforced { type ifname; }
    set left_to_router { type ifname; }
    set news { type ifname; flags dynamic; size 65535; }
    set own_macs { type ifname . ether_addr; }
    set own4 { type ifname . ipv4_addr; }
    set own6 { type ifname . ipv6_addr; }
    set own_targets { typeof iifname . ${TARGET}; }
    ${[...seen, ...objections, ...Array.from(rules.zones.values(), zoneText)].join('\n')}
    chain guests { type filter hook prerouting priority -310; iifname vmap @ports; }
  }
  ${commandsOf('add', [...rules.zones.values()].flatMap(rangeElementsOf))}
  ${differenceOf({ zones: new Map(), ports: new Map() }, rules)}`;
}

/** Returns the commands that turn one state into another (empty if there is no change), or undefined if the table must be replaced. */
export function rulesetChangeOf(before: Rules, after: Rules): string | undefined {
  const shapeOf = ({ zones }: Rules) => JSON.stringify(Array.from(zones.values(), ({ id, ranges }) => [id, ranges]));
  const isSameShape = before.zones === after.zones || shapeOf(before) === shapeOf(after);
  return isSameShape ? differenceOf(before, after) : undefined;
}

/** Parses the output of `nft list map`. The elements' comments tell a restarted agent, and the hook, which VM each port belongs to. */
export function parsePorts(listing: string): FilteredPort[] {
  return Array.from(
    listing.matchAll(/"(\S+)" comment "([^"]+)" : goto (\w+)/g),
    ([, name = '', comment = '', zone = '']) => {
      const [vmId = '', mac = ''] = comment.split(' ');
      return { name, vmId, mac, zone };
    },
  );
}

/** Reads the output of `nft list set` for one of {@link SEEN}. */
export function parseUses(listing: string, kind: PortUse['kind']): PortUse[] {
  const elements = listing.matchAll(/"(\S+)" \. ([\da-f:]{17})(?: \. ([\da-fx.:]+))?/g);
  return Array.from(elements, ([, port = '', mac = '', text = '']) => {
    const address = text.startsWith('0x') ? ({ family: 6, value: BigInt(text) } as const) : parseAddress(text);
    return { port, kind, mac, ...(address && { ip: formatAddress(address.family, address.value) }) };
  });
}

/**
 * Returns the sets and the chain of a zone. Some rules need an explanation:
 *
 * Fragments after the first are accepted early, because Linux 6.1 would read their payload as port numbers. `meta protocol` is needed
 * because nft would otherwise compare the Ethernet type, which differs in VLAN 0. DHCP requests are accepted from any address, because a
 * client may try to renew an address that it has lost.
 */
function zoneText({ id }: FilterZone): string {
  return `set ${id}_macs { type ether_addr; }
    set ${id}_4 { type ipv4_addr; flags interval; }
    set ${id}_router { type ipv4_addr; }
    set ${id}_6 { type ipv6_addr; flags interval; }
    set ${id}_targets { typeof ${TARGET}; flags interval; }
    chain ${id} {
      vlan id != 0 accept
      ${SENDER} != @own_macs ether saddr @${id}_macs goto wrong_mac
      ip frag-off & 0x1fff != 0 accept
      udp sport 68 udp dport 67 accept
      udp sport 67 udp dport 68 goto server
      iifname . ip saddr @own4 accept
      ip saddr @${id}_4 goto wrong4
      ip saddr @${id}_router iifname != @left_to_router goto wrong4
      meta protocol arp iifname . arp saddr ip @own4 accept
      meta protocol arp arp saddr ip @${id}_4 goto wrong_arp
      meta protocol arp arp saddr ip @${id}_router iifname != @left_to_router goto wrong_arp
      meta protocol != ip6 accept
      meta protocol ip6 frag frag-off != 0 accept
      udp sport 547 udp dport 546 goto server
      meta protocol ip6 icmpv6 type nd-router-advert goto server
      iifname . ip6 saddr != @own6 ip6 saddr @${id}_6 goto wrong6
      meta protocol ip6 icmpv6 type nd-neighbor-advert ${TARGET} @${id}_targets iifname . ${TARGET} != @own_targets goto wrong_target
    }`;
}

function differenceOf(before: Rules, after: Rules): string {
  const old = elementsNotIn(before, after);
  const current = elementsNotIn(after, before);
  const only = (some: typeof old, others: typeof old) =>
    [...some].flatMap(([id, each]) => (others.has(id) ? [] : each));
  return commandsOf('delete', only(old, current)) + commandsOf('add', only(current, old));
}

/** Returns the set elements of the zones and ports that differ from those in `other` by object identity. They are keyed by their text. */
function elementsNotIn({ zones, ports }: Rules, other: Rules): Map<string, Element> {
  const elements: Element[] = [];
  for (const zone of zones.values()) if (other.zones.get(zone.id) !== zone) elements.push(...zoneElementsOf(zone));
  for (const port of ports.values()) {
    if (other.ports.get(port.name) !== port) elements.push(...portElementsOf(port, zones.get(port.zone)));
  }
  return new Map(elements.map((each) => [[each.set, each.key, each.rest].join(), each]));
}

function zoneElementsOf({ id, macs, routerIps }: FilterZone): Element[] {
  return [
    ...[...macs].filter((key) => MAC.test(key)).map((key) => ({ set: `${id}_macs`, key })),
    ...[...routerIps].filter((key) => parseAddress(key)).map((key) => ({ set: `${id}_router`, key })),
  ];
}

function portElementsOf(
  { name, vmId, mac, zone: id, macs, ips, isLeftToRouter }: PortRules,
  zone?: FilterZone,
): Element[] {
  const key = `"${name}"`;
  const pair = (set: string, value: string) => ({ set, key: `${key} . ${value}` });
  const addresses = ips.flatMap((ip) => parseAddress(ip) ?? []);
  return [
    { set: 'ports', key, rest: ` comment "${vmId} ${mac}" : goto ${id}` },
    ...(zone?.isEnforced ? [{ set: 'enforced', key }] : []),
    ...(isLeftToRouter ? [{ set: 'left_to_router', key }] : []),
    ...macs.filter((each) => MAC.test(each)).map((each) => pair('own_macs', each)),
    ...addresses.map(({ family, value }) => pair(`own${family}`, formatAddress(family, value))),
    ...addresses.flatMap(({ family, value }) => (family === 6 ? pair('own_targets', hexOf(value)) : [])),
  ];
}

function rangeElementsOf({ id, ranges }: FilterZone): Element[] {
  return normalizeRanges(ranges.flatMap((text) => parseRange(text) ?? [])).flatMap(({ family, first, last }) => {
    const ends = first === last ? [first] : [first, last];
    const addresses = { set: `${id}_${family}`, key: ends.map((end) => formatAddress(family, end)).join('-') };
    return family === 4 ? [addresses] : [addresses, { set: `${id}_targets`, key: ends.map(hexOf).join('-') }];
  });
}

function commandsOf(verb: 'add' | 'delete', elements: readonly Element[]): string {
  const formatElement = ({ key, rest = '' }: Element) => (verb === 'add' ? key + rest : key);
  return Array.from(new Set(elements.map(({ set }) => set)), (name) => {
    const texts = elements.filter(({ set }) => set === name).map(formatElement);
    return `${verb} element ${TABLE} ${name} { ${texts.join(', ')} }\n`;
  }).join('');
}

function hexOf(value: bigint): string {
  return `0x${value.toString(16)}`;
}
