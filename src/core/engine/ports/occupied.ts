import type { Cidr } from '../../../base/net/cidr.ts';

/** The blocks that providers report in use inside a container. They may overlap each other, and networks of ippool. */
export type FindOccupied = (vrf: string, container: Cidr) => Cidr[];

/** Tells the search for a free block which blocks are already in use at the providers. */
export interface Occupancy {
  /** Changes whenever providers or agents report something new, so that results can be cached. */
  readonly version: number;
  /** Loads the results of the last sync with the providers, and returns a synchronous lookup that a decision can call. */
  load(): Promise<FindOccupied>;
}
