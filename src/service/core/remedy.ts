import { DEFAULT_VRF } from '../../net/vrf.ts';
import { shellWord } from '../../shell-quote.ts';

/** A command for a remedy. A shell would expand an ID such as `web{1..3}`. */
export function command(name: string, ...words: string[]): string {
  return `ippool ${name} ${words.map(shellWord).join(' ')}`;
}

/** The flag that keeps a {@link command} from the same address or ID in another VRF. */
export function vrfFlagOf(vrf = DEFAULT_VRF): string[] {
  return vrf === DEFAULT_VRF ? [] : ['--vrf', vrf];
}
