// Mixes of this release and the two before it, with real libvirt. The domains run no system.
import { describeMixes } from './mixes.ts';

describeMixes('previous');
describeMixes('latest');
