// Loaded into the server. Each SIGUSR2 moves its clocks forward by eleven minutes.
import { writeFileSync } from 'node:fs';

const [now, elapsed] = [Date.now, performance.now.bind(performance)];
let skips = 0;
Date.now = () => now() + skips * 660_000;
performance.now = () => elapsed() + skips * 660_000;
process.on('SIGUSR2', () => writeFileSync('skips', String(++skips)));
