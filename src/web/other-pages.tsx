import { AccessPage } from './access/page.tsx';
import { AllocationPage } from './allocation/page.tsx';
import { AllocationsPage } from './allocations/page.tsx';
import { ApiPage } from './api/page.tsx';
import { AuditPage } from './audit/page.tsx';
import { DiscoveryPage } from './discovery/page.tsx';
import { DriftPage } from './drift/page.tsx';
import { HypervisorsPage } from './hypervisors/page.tsx';
import { ImportPage } from './import/page.tsx';
import { NetworksPage } from './networks/page.tsx';
import { PlansPage } from './plans/page.tsx';
import { ProposalsPage } from './proposals/page.tsx';
import { ReportsPage } from './reports/page.tsx';
import { VmPage } from './vm/page.tsx';
import { VmsPage } from './vms/page.tsx';
import type { PageProps } from './page.ts';

/** Routes to the pages that are loaded on demand: all except the overview and the page of a network. */
export function OtherPage(props: PageProps) {
  const { page, id } = props.route;
  if (page === 'networks') return <NetworksPage {...props} />;
  if (page === 'vms') return id === undefined ? <VmsPage {...props} /> : <VmPage {...props} id={id} />;
  if (page === 'hypervisors') return <HypervisorsPage {...props} />;
  if (page === 'allocations') {
    return id === undefined ? <AllocationsPage {...props} /> : <AllocationPage {...props} id={id} />;
  }
  if (page === 'plans') return <PlansPage {...props} />;
  if (page === 'discovery') return <DiscoveryPage {...props} />;
  if (page === 'drift') return <DriftPage {...props} />;
  if (page === 'proposals') return <ProposalsPage {...props} />;
  if (page === 'reports') return <ReportsPage {...props} />;
  if (page === 'import') return <ImportPage {...props} />;
  if (page === 'audit') return <AuditPage {...props} />;
  if (page === 'access') return <AccessPage {...props} />;
  return <ApiPage {...props} />;
}
