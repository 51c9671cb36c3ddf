import { CONTAINER, type Draw } from '../draw.ts';
import { api, type Operation } from './operation.ts';

const renumbered = (draw: Draw) => [draw.chance(0.7) ? draw.world.networks[0]!.id : draw.network().id];
const plan = async (draw: Draw) => ({ path: [(await draw.listed('/api/v1/plans'))?.id] });

export const START_RENUMBERING = api('POST /networks/{network}/renumbering', 2, ({ world: { networks } }) => ({
  path: [networks[0]!.id],
  body: { to: networks[1]?.id },
}));

export const RENUMBERINGS: readonly Operation[] = [
  START_RENUMBERING,
  api('POST /networks/{network}/renumbering', 2, (draw) => {
    const [from] = renumbered(draw);
    const to = draw.world.networks.find(({ id }) => id !== from)?.id;
    return { path: [from], body: { to, release_at: draw.maybe(0.3, draw.soon()) } };
  }),
  api('PATCH /networks/{network}/renumbering', 2, (draw) => ({
    path: renumbered(draw),
    body: draw.pick([{ status: 'paused' }, { status: 'running' }, { release_at: draw.soon() }]),
  })),
  api('POST /networks/{network}/renumbering/confirm', 4, (draw) => ({
    path: renumbered(draw),
    body: { vm_ids: draw.some(2, () => draw.vm()) },
  })),
  api('POST /networks/{network}/renumbering/abort', 1, (draw) => ({ path: renumbered(draw) })),
  api('DELETE /networks/{network}/renumbering', 1, (draw) => ({ path: renumbered(draw) })),
];

export const PLANS: readonly Operation[] = [
  api('POST /plans', 3, (draw) => ({
    query: { save: true },
    body: {
      container: CONTAINER,
      requirements: draw.some(3, () => ({ name: `planned-${draw.below(20)}`, prefix_length: 29 })),
    },
  })),
  api('POST /plans/{plan}/apply', 2, plan),
  api('POST /plans/{plan}/rebase', 1, plan),
  api('DELETE /plans/{plan}', 1, plan),
];
