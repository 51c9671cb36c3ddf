import { hookBody, savedFiles } from '../../../support/hook-body.ts';
import type { Draw } from '../draw.ts';
import { api, type Operation } from './operation.ts';

/** Some saved responses, most of which the pool lacks. */
function files(draw: Draw): Record<string, string> {
  return savedFiles(draw.some(2, () => ({ vm_id: draw.vm(), ip: draw.ip(draw.network()) })));
}

/** The requests of config/vm-hook.sh. */
export const HOOK: readonly Operation[] = [
  api('POST /hook/start', 4, (draw) => {
    const host = draw.host();
    const vm_id = draw.vm();
    const networks = draw.pick([draw.name(), `${draw.name()}+${draw.name()}`, `${draw.name()},${draw.name()}`]);
    return {
      body: hookBody({ host, vm_id, networks }, draw.chance(0.3) ? files(draw) : {}),
      token: draw.maybe(0.2, host),
      granted: (text: string) => Array.from(text.matchAll(/^set IP\w*='(.+)'$/gm), ([, ip = '']) => ({ ip, vm_id })),
    };
  }),
  api('POST /hook/offer', 1, (draw) => ({ body: hookBody({ host: draw.host() }, files(draw)) })),
  api('DELETE /hook/release', 3, (draw) => {
    const vm_id = draw.vm();
    const kind = draw.pick([{}, {}, { command: 'stop', saved: '' }, { pending: `${vm_id},.stop.pending` }]);
    return { query: { host: draw.host(), vm_id, ip: draw.maybe(0.2, draw.ip()), ...kind }, onlyOf: vm_id };
  }),
];
