// Runs inside a server process, and reports to process.ts on file descriptor 3, with one JSON object on each line:
//
//   {"opened":{"dir":…,"position":…,"pid":…}}   when the journal is open
//   {"type":…}                                  the events of the live state, at the end of the process
//   {"ended":{"position":…}}                    after the last of those events
import { writeFileSync } from 'node:fs';
import { hookJournal } from './hooks.mjs';
import { observeJournals } from './observe.mjs';

const REPORT_FD = 3;

hookJournal();
observeJournals(({ dir, position, state }) => {
  send(JSON.stringify({ opened: { dir, position: position(), pid: process.pid } }));
  // The report and the kill happen in one turn of the event loop, so the server cannot finish any request between them.
  process.once('SIGUSR2', () => {
    report();
    process.kill(process.pid, 'SIGKILL');
  });
  return report;

  function report() {
    const lines = state();
    if (!lines) return;
    for (const line of lines) send(line);
    send(JSON.stringify({ ended: { position: position() } }));
  }
});

/** @param {string} line */
function send(line) {
  writeFileSync(REPORT_FD, `${line}\n`);
}
