// Mixes of this release and the two before it, with real libvirt. The domains run no system.
import { describeMixes } from './mixes.ts';

describeMixes('0.2.0');
describeMixes('0.3.0');
