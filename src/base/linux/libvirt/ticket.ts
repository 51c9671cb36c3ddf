// A migration ticket is a value in the <metadata> of an incoming domain. It lets libvirt's `prepare` hook distinguish that migration from
// any other start of the domain.
import { readFileSync, statSync } from 'node:fs';
import { below, escape, rootOf } from './definition.ts';

const NAMESPACE = 'urn:ippool:migration:1';

/** Sets the ticket in a domain's XML, replacing any earlier ticket, and leaves every other byte unchanged. @throws ProviderError */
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
 * Returns the ticket in a domain's persistent definition, where an offline migration leaves it. This reads libvirt's file instead of asking
 * libvirt, which may be waiting for a hook.
 */
export function storedTicket(name: string): string | undefined {
  try {
    return ticketIn(readFileSync(definitionPath(name), 'utf8'));
  } catch {
    return undefined;
  }
}

/** Changes whenever libvirt stores a domain's definition, which replaces its file. Undefined if that file cannot be found. */
export function storedVersion(name: string): string | undefined {
  try {
    const { ino, ctimeMs } = statSync(definitionPath(name));
    return `${ino} ${ctimeMs}`;
  } catch {
    return undefined;
  }
}

function definitionPath(name: string): string {
  return `/etc/libvirt/qemu/${name}.xml`;
}
