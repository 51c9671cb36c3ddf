// Starts new VMs at a steady rate, each on a new connection, as an agent that was idle does. It is a thread of its own, so that the
// stand-ins cannot delay its clock. It runs from the message "begin" to the next, and then sends each wait in milliseconds.
import { randomUUID } from 'node:crypto';
import { request } from 'node:http';
import { parentPort, workerData } from 'node:worker_threads';

const { url, hosts, everyMs } = workerData;
const starts = [];
let timer;

function start() {
  const { name, token } = hosts[starts.length % hosts.length];
  const id = randomUUID();
  const mac = ['02', ...id.slice(-10).match(/../g)].join(':');
  const body = { reason: 'start', hostname: `new-${id.slice(0, 8)}`, nics: [{ mac, networks: ['default'] }] };
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  const began = performance.now();
  const wait = new Promise((resolve, reject) => {
    request(`${url}/api/v1/hosts/${name}/vms/${id}`, { method: 'PUT', headers, agent: false }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`A start was answered with ${response.statusCode}`));
      response.resume().on('end', () => resolve(performance.now() - began));
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
  starts.push(wait);
}

parentPort.on('message', async (command) => {
  if (command === 'begin') {
    start();
    timer = setInterval(start, everyMs);
    return;
  }
  clearInterval(timer);
  parentPort.postMessage(await Promise.all(starts.splice(0)));
});
