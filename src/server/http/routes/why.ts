import type { WHY_OPERATIONS } from '../../../api/operations/why.ts';
import type { Chain, VmProblems } from '../../../api/schemas/why.ts';
import { remedyText } from '../../../base/remedy.ts';
import type { UseCases } from '../../use-cases.ts';
import type { VmProblem } from '../../../features/hypervisors/why/problems.ts';
import { ratingOf } from '../../../features/hypervisors/why/ratings.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondJson } from '../respond.ts';

/** @param vrf leaves out the problems in other VRFs */
export function viewVmProblems(problems: readonly VmProblem[], vrf?: string): VmProblems {
  return problems
    .filter((each) => vrf === undefined || (each.vrf ?? vrf) === vrf)
    .map(({ code, severity, problem, remedy, command, vmIds, ip }) => ({
      code,
      severity,
      problem,
      ...(remedy && { remedy }),
      command,
      vm_ids: [...vmIds],
      ...(ip && { ip }),
    }));
}

/** The handler of a VM's diagnosis. */
export function whyHandlers({ chains }: Pick<UseCases, 'chains'>): Handlers<typeof WHY_OPERATIONS> {
  return {
    'GET /api/v1/vms/{vm_id}/why': async (ctx, { params, query: { vrf } }) => {
      const { vm, links, refusal, isRefusalPast } = await chains.follow(scopeOf(ctx), { vmId: params.vm_id, vrf });
      respondJson(ctx, 200, {
        vm_id: vm.id,
        broken: links.find(({ status }) => status === 'broken')?.link ?? null,
        links: links.map((finding) => {
          const { link, status, text } = finding;
          const rating = ratingOf(finding);
          return {
            link,
            status,
            text,
            remedy: remedyText(finding) ?? null,
            ...(rating && { code: rating[0], severity: rating[1] }),
            ...(finding.isUnseen && { is_unseen: true }),
          };
        }),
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
