import type { WHY_OPERATIONS } from '../../api/operations/why.ts';
import type { Chain } from '../../api/schemas/why.ts';
import { remedyText } from '../../base/remedy.ts';
import type { UseCases } from '../../service/use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondJson } from '../respond.ts';

/** The handler of a VM's diagnosis. */
export function whyHandlers({ chains }: Pick<UseCases, 'chains'>): Handlers<typeof WHY_OPERATIONS> {
  return {
    'GET /api/v1/vms/{vm_id}/why': async (ctx, { params, query: { vrf } }) => {
      const { vmId, links, refusal, isRefusalPast } = await chains.follow(scopeOf(ctx), { vmId: params.vm_id, vrf });
      respondJson(ctx, 200, {
        vm_id: vmId,
        broken: links.find(({ status }) => status === 'broken')?.link ?? null,
        links: links.map(({ link, status, text, ...advice }) => ({
          link,
          status,
          text,
          remedy: remedyText(advice) ?? null,
        })),
        refused_start: refusal
          ? {
              at: new Date(refusal.at).toISOString(),
              host: refusal.host ?? null,
              text: refusal.text,
              ...(isRefusalPast && { is_past: true }),
            }
          : null,
      } satisfies Chain);
    },
  };
}
