import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { RAISED_LIMITS_ENV } from '../../support/limit.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { Machine, missingMachine } from '../../support/programs/machine.ts';
import { ComposeProject } from '../compose-project.ts';
import { FOLDER, MANIFESTS, objectsIn, statefulSets } from './manifest.ts';
import { commandOf, containersOf } from './pods.ts';

const TOKEN = 'a-secret-of-at-least-32-letters-and-digits';

describe(
  'the pods of config/kubernetes',
  { skip: missingEtcd() || missingMachine({ busybox: 'busybox-static' }) },
  () => {
    for (const manifest of MANIFESTS) {
      it(`the pods of ${manifest}.yaml start, and pass their probes`, async (t) => {
        const objects = objectsIn(readFileSync(`${FOLDER}${manifest}.yaml`, 'utf8'));
        // The nodes of a cluster differ in their names only, so one is enough.
        const containers = statefulSets(objects).flatMap((set) =>
          containersOf(set, set.metadata?.name === 'ippool' ? 1 : undefined),
        );
        const machine = await Machine.make([], [], RAISED_LIMITS_ENV);
        t.after(() => machine.stop());
        const secret = join(machine.folder, 'volumes/admin-token');
        mkdirSync(secret, { recursive: true });
        writeFileSync(join(secret, 'token'), TOKEN);
        const services = Object.fromEntries(containers.map(({ name, service }) => [name, service]));
        const project = await ComposeProject.make(machine, services);
        await project.up();

        for (const container of containers) {
          for (const probe of container.probes) {
            await machine.until(commandOf(probe, container, project.addressOf(container.name)));
          }
        }
        const { name = '' } = containers.find(({ service }) => service.image?.startsWith('ippool')) ?? {};
        const request = `curl --silent --header 'Authorization: Bearer ${TOKEN}' --json '{"vm_id":"vm-1"}'`;
        const { stdout } = await machine.run(
          `ip netns exec ${name} ${request} http://127.0.0.1:8080/api/v1/ip/allocate`,
        );
        assert.match(stdout, /"ip":"172\.16\.0\.\d+"/);
      });
    }
  },
);
