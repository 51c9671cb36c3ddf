import type { CoreState } from '../../../core/engine/state.ts';
import type { DhcpServersOptions } from './dhcp-servers.ts';

/** The dependencies that the checks of this folder share. */
export interface HoldOptions extends CoreState, DhcpServersOptions {}
