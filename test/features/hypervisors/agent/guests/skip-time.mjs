// Loaded into the server. Each SIGUSR2 moves its clock forward by eleven minutes.
import { writeFileSync } from 'node:fs';

const { now } = Date;
let skips = 0;
Date.now = () => now() + skips * 660_000;
process.on('SIGUSR2', () => writeFileSync('skips', String(++skips)));
