// @ts-check
// Loaded into a command. At its exit, it writes what the process has used to descriptor 3.
import { writeSync } from 'node:fs';

process.on('exit', () => writeSync(3, JSON.stringify(process.resourceUsage())));
