import type { Client } from '../../client/client.ts';
import { useSubnet } from '../networks/subnet-fields.tsx';
import { ProposingForm } from '../proposals/proposing-form.tsx';

interface ApplyProps {
  readonly client: Client;
  readonly id: string;
  readonly onClose: () => void;
}

/** Adds the networks of a plan, and proposes their subnets if the plan or the form asks for them. */
export function ApplyPlan({ client, id, onClose }: ApplyProps) {
  const [subnet, fields] = useSubnet(client, 'Also create their subnets at a provider');
  return (
    <ProposingForm
      title="Apply this plan?"
      action="Apply"
      method="POST"
      path={`/api/v1/plans/${id}/apply`}
      body={{ ...subnet }}
      send={async (request) => {
        const { blocks, dry_run } = await client.plans.apply(id, request);
        return blocks.map(({ realization }) => ({ dry_run, realization }));
      }}
      onClose={onClose}
    >
      <p>
        This adds all of its networks and containers, or none. If their space has been taken in the meantime, rebase the
        plan.
      </p>
      {fields}
    </ProposingForm>
  );
}
