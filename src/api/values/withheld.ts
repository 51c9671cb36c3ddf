import { capitalize } from '../../base/capitalize.ts';
import { describeObstacle, OBSTACLE_KINDS, type ObstacleKind } from '../../base/obstacle-kinds.ts';

/** Why ippool gives a free address to no new VM. */
export type WithheldCause = ObstacleKind | 'inactive' | 'quota';

/** Each cause that a list of addresses can have, with its title for people. */
export const WITHHELD_TITLES: Readonly<Partial<Record<WithheldCause, string>>> = {
  ...Object.fromEntries(
    (Object.keys(OBSTACLE_KINDS) as ObstacleKind[])
      .filter((kind) => OBSTACLE_KINDS[kind].choice !== undefined && kind !== 'imported_reservation')
      .map((kind) => [kind, capitalize(describeObstacle({ kind }))]),
  ),
  inactive: 'The network is not active',
  quota: 'The quota is reached',
};
