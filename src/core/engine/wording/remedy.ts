import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { shellWord } from '../../../base/shell-quote.ts';

/** Formats a command that a message suggests. It quotes the arguments, because a shell would expand an ID such as `web{1..3}`. */
export function command(name: string, ...words: string[]): string {
  return `ippool ${name} ${words.map(shellWord).join(' ')}`;
}

/** Returns the `--vrf` flag for a {@link command}, so that it does not act on the same address or ID in another VRF. */
export function vrfFlagOf(vrf = DEFAULT_VRF): string[] {
  return vrf === DEFAULT_VRF ? [] : ['--vrf', vrf];
}
