import type { AllocationMetadata } from '../network/metadata.ts';
import { canonicalHost } from '../../../base/net/host-name.ts';

interface Named {
  readonly hostname?: string | undefined;
  readonly meta?: AllocationMetadata | undefined;
}

/** Returns the host name, the PTR name, and the aliases of an allocation, each as {@link canonicalHost} spells it. */
export function storedNamesOf({ hostname, meta }: Named): string[] {
  const names = hostname === undefined ? [] : [canonicalHost(hostname)];
  if (meta?.ptr !== undefined) names.push(canonicalHost(meta.ptr));
  if (meta?.aliases) names.push(...meta.aliases.map(canonicalHost));
  return names;
}
