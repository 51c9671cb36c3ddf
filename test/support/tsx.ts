// Use it instead of `--import tsx`. tsx keeps compiled files in the temporary folder that it finds when it loads, and follows no link
// from there. Each test process has its own TMPDIR, so without this file it would compile src/ again.
import { tmpdir } from 'node:os';

const own = tmpdir();
process.env.TMPDIR = process.env.IPPOOL_TEST_TSX_TMPDIR ?? own;
await import('tsx');
process.env.TMPDIR = own;
