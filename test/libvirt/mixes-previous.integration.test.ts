// Mixes of this release and releases 0.2.0 and 0.3.0, with real libvirt. The domains run no system.
import { describeMixes } from './mixes.ts';

describeMixes('0.2.0');
describeMixes('0.3.0');
