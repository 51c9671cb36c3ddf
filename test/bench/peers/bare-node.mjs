// @ts-check
// The limit of ippool's stack: node:http appends a line for each request to a file, and responds after the sync. As in ippool, the
// requests that arrive during one sync share the next. It checks nothing and remembers nothing.
import { fdatasync, openSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';

const file = openSync(process.argv[2], 'a');
/** @type {{ line: string, response: import('node:http').ServerResponse }[]} */
let waiting = [];
let isSyncing = false;
let last = 1;

function commit() {
  const batch = waiting;
  waiting = [];
  isSyncing = batch.length > 0;
  if (!isSyncing) return;

  writeSync(file, batch.map(({ line }) => line).join(''));
  fdatasync(file, (error) => {
    if (error) throw error;
    commit();
    for (const { line, response } of batch) {
      response
        .writeHead(201, { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(line) })
        .end(line);
    }
  });
}

const server = createServer((request, response) => {
  let body = '';
  request.on('data', (chunk) => (body += chunk));
  request.on('end', () => {
    last++;
    const ip = `10.${(last >>> 16) & 255}.${(last >>> 8) & 255}.${last & 255}`;
    const allocation = { ip, vm_id: JSON.parse(body).vm_id, allocated_at: new Date().toISOString() };
    waiting.push({ line: `${JSON.stringify(allocation)}\n`, response });
    if (isSyncing) return;

    isSyncing = true;
    setImmediate(commit); // after the other requests that have already arrived
  });
});

server.listen(0, '127.0.0.1', () => {
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  process.stdout.write(`http://127.0.0.1:${port}\n`);
});
