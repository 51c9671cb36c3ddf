// Mixes of this release and 0.2.0, the oldest whose programs must keep working, with real libvirt. The full size adds 0.3.0.
// The domains run no system.
import { sized } from '../support/size.ts';
import { describeMixes } from './mixes.ts';
import type { Earlier } from './upgrade.ts';

for (const release of sized<Earlier[]>(['0.2.0'], ['0.2.0', '0.3.0'])) describeMixes(release);
