import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';

/** Like `tmpdir`, but in RAM if possible. The runner gives each test process a folder of its own, and removes it afterwards. */
export function ramdir(): string {
  return process.env.IPPOOL_TEST_RAMDIR ?? (existsSync('/dev/shm') ? '/dev/shm' : tmpdir());
}
