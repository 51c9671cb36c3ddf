// Run as a process of its own: sends a wrong token every millisecond, and prints how many were refused.
import { randomBytes } from 'node:crypto';
import { Agent, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, seconds] = process.argv.slice(2);
const agent = new Agent({ keepAlive: true, maxSockets: 8 });
const began = performance.now();
let answered = 0;
let refused = 0;
for (let sent = 0; sent < seconds * 1000; sent++) {
  if (sent > performance.now() - began) await sleep(1);
  const headers = { Authorization: `Bearer ipp_${randomBytes(38).toString('base64url')}` };
  get(`${url}/api/v1/ip/stats`, { agent, headers }, (response) => {
    answered++;
    if (response.resume().statusCode === 401) refused++;
  });
}
// On a busy machine, the loop is always late, and never pauses to read an answer.
while (answered === 0) await sleep(1);
process.stdout.write(String(refused), () => process.exit());
