import { POSTGRES } from './shared-databases.ts';
import { sharedNodes } from './shared-nodes.ts';

sharedNodes(POSTGRES);
