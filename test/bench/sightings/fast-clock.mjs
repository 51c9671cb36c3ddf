// Loaded into the server. Each message moves its clock forward by so many milliseconds, and is answered with its CPU time in milliseconds.
const { now } = Date;
let ahead = 0;
Date.now = () => now() + ahead;

process.on('message', (ms) => {
  ahead += Number(ms);
  const { user, system } = process.cpuUsage();
  process.send((user + system) / 1000);
});
process.channel.unref();
