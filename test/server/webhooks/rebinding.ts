// Sends webhooks to a name that alternates between a public address and this machine. Prints what became of them.
// `node --import tsx test/server/webhooks/rebinding.ts HOSTS`, where HOSTS is a copy of /etc/hosts; see target.test.ts.
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Worker } from 'node:worker_threads';
import { WebhookSender } from '../../../src/server/webhooks/sender.ts';
import { Targets } from '../../../src/server/webhooks/target.ts';

const [hosts = ''] = process.argv.slice(2);
let received = 0;
const server = createServer((_, response) => {
  received++;
  response.end();
});
await new Promise<void>((resolve) => server.listen(0, resolve));
const { port } = server.address() as AddressInfo;
writeFileSync(hosts, '11.0.0.1 rebound.example\n');
const changing = new Worker(
  `const { writeFileSync } = require('node:fs');
   for (let n = 0; ; n++) writeFileSync(${JSON.stringify(hosts)}, (n % 2 ? '127.0.0.1' : '11.0.0.1') + ' rebound.example\\n');`,
  { eval: true },
);
const sender = new WebhookSender({
  targets: new Targets([]),
  now: () => Date.now(),
  userAgent: 'test',
  timeoutMs: 1000,
});
const own = await sender
  .send(`http://11.0.0.2:${port}/`, 'whsec_AAAA', { id: 'm', body: '{}' })
  .then(() => 'sent', String);
let refused = 0;
let tried = 0;
// Often the file is empty just then, and the name has no address.
for (let n = 0; n < 200 || (Math.min(refused, tried) <= 10 && n < 20_000); n++) {
  await sender
    .send(`http://rebound.example:${port}/`, 'whsec_AAAA', { id: 'm', body: '{}' })
    .catch((error: unknown) => {
      if (String(error).includes('--webhook-allow')) refused++;
      else if (/ENETUNREACH|EHOSTUNREACH/.test(String(error))) tried++;
    });
}
await changing.terminate();
process.stdout.write(JSON.stringify({ refused, tried, received, own }));
process.exit();
