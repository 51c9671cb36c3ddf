// Usage: time-bulk.ts SIZE FOLDER. Prints the lowest CPU time for an address of a bulk request, and for its JSON alone. This is a program
// of its own, so that the guard can choose the version of Node.js for both.
import { measureSizes } from '../bulk/suite.ts';

const [size = '', folder = ''] = process.argv.slice(2);
const { sizes } = await measureSizes([Number(size)], { folder, rounds: 3, quick: false }, () => undefined);
process.stdout.write(JSON.stringify(sizes.map(({ cpu, floor }) => ({ cost: cpu.min, beside: floor.min }))));
