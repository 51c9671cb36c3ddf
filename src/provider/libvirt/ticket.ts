// A ticket in the <metadata> of an incoming domain lets the hook `prepare` tell that migration from any other start.
import { readFileSync } from 'node:fs';
import { below, escape, rootOf } from './definition.ts';

const NAMESPACE = 'urn:ippool:migration:1';

/** A domain's XML with this ticket instead of any earlier one, and otherwise the same to the byte. @throws ProviderError */
export function withTicket(xml: string, ticket: string): string {
  const element = `<ippool:migration xmlns:ippool="${NAMESPACE}" ticket="${escape(ticket)}"/>`;
  const splice = (start: number, end: number, text: string) => xml.slice(0, start) + text + xml.slice(end);
  const root = rootOf(xml);
  const [earlier] = below(root, 'metadata', 'ippool:migration');
  if (earlier) return splice(earlier.start, earlier.end, element);
  const [metadata] = below(root, 'metadata');
  const first = metadata?.children[0];
  if (first) return splice(first.start, first.start, element);
  const after = below(root, 'uuid')[0]?.end ?? 0;
  return splice(metadata?.start ?? after, metadata?.end ?? after, `<metadata>${element}</metadata>`);
}

/** @throws ProviderError */
export function ticketIn(xml: string): string | undefined {
  return xml.includes(NAMESPACE) ? below(rootOf(xml), 'metadata', 'ippool:migration')[0]?.attributes.ticket : undefined;
}

/**
 * Whether a ticket is in a domain's persistent definition, where an offline migration leaves it. This reads libvirt's file, because a
 * hook may be waiting.
 *
 * @returns undefined if there is no such file, or it cannot be read
 */
export function isTicketStored(name: string, ticket: string): boolean | undefined {
  try {
    return ticketIn(readFileSync(`/etc/libvirt/qemu/${name}.xml`, 'utf8')) === ticket;
  } catch {
    return undefined;
  }
}
