import { useState } from 'preact/hooks';
import { useLoaded } from '../live.ts';
import { Menu } from '../menu.tsx';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, ErrorMessage, LocalTime, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { isKnownUser } from '../session.ts';
import { ApplyPlan } from './apply.tsx';
import { PlanLayoutView } from './layout.tsx';

const ACTIONS = {
  rebase: ['Rebase', 'This finds room again in the space that is free now. It adds no network.'],
  discard: ['Discard', 'Networks that it has added stay.'],
} as const;
type Action = keyof typeof ACTIONS;

/** A saved plan, to apply, rebase, or discard. */
export function SavedPlanView({ client, live, can, id }: PageProps & { readonly id: string }) {
  const [action, setAction] = useState<Action | 'apply'>();
  const { value: plan, error } = useLoaded(
    live,
    () => client.plans.get(id),
    [client, id],
    ({ type }) => type === 'plan_set' || type === 'plan_applied',
  );
  if (!plan) return <Pending error={error} />;

  const { name, status, complete, description, vrf, strategy, user, updated_at } = plan;
  const path = `/api/v1/plans/${plan.id}`;
  const run = async (chosen: Action) => {
    await client.plans[chosen](id);
    if (chosen === 'discard') location.hash = linkTo('plans');
  };

  return (
    <>
      <div class="tools">
        <h1 class="text">
          {name || id} <span class={`tag ${status}`}>{status}</span>
        </h1>
        {can('operate') && (
          <Menu
            actions={[
              status === 'open' && ['Rebase', () => setAction('rebase')],
              ['Discard', () => setAction('discard'), 'danger'],
            ]}
          />
        )}
        {can('operate') && status === 'open' && (
          <button class="primary" disabled={!complete} onClick={() => setAction('apply')}>
            Apply
          </button>
        )}
      </div>
      <ErrorMessage error={error} />
      {description !== '' && <p class="text">{description}</p>}
      <p class="hint text">
        Strategy {strategy}
        {vrf !== 'default' && ` in VRF ${vrf}`}, {isKnownUser(user) && `by ${user}, `}
        <LocalTime at={updated_at} />
      </p>
      <PlanLayoutView plan={plan} isApplied={status === 'applied'} />
      <CurlCommand path={path} />
      {action === 'apply' && <ApplyPlan client={client} id={id} onClose={() => setAction(undefined)} />}
      {action && action !== 'apply' && (
        <Dialog
          title={`${ACTIONS[action][0]} this plan?`}
          action={ACTIONS[action][0]}
          isDangerous={action === 'discard'}
          onClose={() => setAction(undefined)}
          onSubmit={() => run(action)}
        >
          <p>{ACTIONS[action][1]}</p>
          {action === 'discard' ? (
            <CurlCommand method="DELETE" path={path} />
          ) : (
            <CurlCommand method="POST" path={`${path}/${action}`} />
          )}
        </Dialog>
      )}
    </>
  );
}
