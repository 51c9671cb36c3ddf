import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { discard, evidenceFolder, keepOutput } from '../evidence.ts';
import { cached } from './cache.ts';
import { missingProgram, pathOf } from './tools.ts';
import { LIMIT_MS } from '../limit.ts';

/** The path of nginx: from the PATH, otherwise from the cache. @throws Error when it is missing */
export function nginxBinary(): string {
  return pathOf('nginx') ?? join(cached('nginx'), 'usr/sbin/nginx');
}

/** For the `skip` of a test that needs nginx. @throws Error with the same text when CI is set */
export function missingNginx(): string | false {
  return missingProgram(nginxBinary);
}

/** A real nginx in front of the servers, in a temporary folder. @param site the file for conf.d */
export async function startNginx(site: string, url: string): Promise<{ stop(): Promise<void> }> {
  const folder = evidenceFolder('ippool-nginx-');
  const places = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${folder}/${name};`,
  );
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; pid ${folder}/pid; worker_processes 1; error_log stderr;
     events { worker_connections 256; }
     http { access_log off; ${places.join(' ')}\n${site}\n}\n`,
  );
  const child = spawn(nginxBinary(), ['-e', 'stderr', '-p', folder, '-c', join(folder, 'nginx.conf')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let output = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output += text));
  keepOutput(child, 'nginx', folder);
  const ended = new Promise<void>((resolve) => {
    child.on('error', () => resolve());
    child.on('close', () => resolve());
  });
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
    discard(folder);
  };
  for (const end = Date.now() + LIMIT_MS; ;) {
    const isUp = await fetch(url).then(
      () => true,
      () => false,
    );
    if (isUp) return { stop };
    if (child.exitCode !== null || Date.now() > end) {
      await stop();
      throw new Error(`nginx does not respond: ${output}`);
    }
    await sleep(20);
  }
}
