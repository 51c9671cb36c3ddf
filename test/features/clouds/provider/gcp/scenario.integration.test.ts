import { describeScenario } from '../site-scenario.ts';
import { changeableGoogle } from './changeable.ts';
import { openFake } from './site.ts';

describeScenario(
  "Google's library and a fake",
  async () => {
    const site = changeableGoogle();
    return { ...site, ...(await openFake(site.fake)) };
  },
  { rename: 'the name of a subnetwork is its id', mac: 'Compute Engine reports no MACs' },
);
