import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { discard, evidenceFolder, keepOutput } from '../evidence.ts';
import { until } from '../until.ts';
import { cached } from './cache.ts';
import { missingProgram, pathOf } from './tools.ts';

/** The path of nginx: from the PATH, otherwise from the cache. @throws Error when it is missing */
export function nginxBinary(): string {
  return pathOf('nginx') ?? join(cached('nginx'), 'usr/sbin/nginx');
}

/** For the `skip` of a test that needs nginx. @throws Error with the same text when CI is set */
export function missingNginx(): string | false {
  return missingProgram(nginxBinary);
}

/** A real nginx in front of the servers, in a temporary folder. @param site the file for conf.d */
export async function startNginx(
  site: string,
  url: string,
  env: NodeJS.ProcessEnv = {},
): Promise<{ stop(): Promise<void> }> {
  const folder = evidenceFolder('ippool-nginx-');
  const places = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${folder}/${name};`,
  );
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; pid ${folder}/pid; worker_processes 4; error_log stderr;
     events { worker_connections 256; }
     http { access_log off; ${places.join(' ')}\n${site}\n}\n`,
  );
  const child = spawn(nginxBinary(), ['-e', 'stderr', '-p', folder, '-c', join(folder, 'nginx.conf')], {
    env: { ...process.env, ...env },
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
  try {
    await until('nginx responds', () => {
      if (child.exitCode !== null) throw new Error(`nginx exited with ${child.exitCode}`);
      return fetch(url).catch(() => undefined);
    });
    return { stop };
  } catch (cause) {
    await stop();
    throw new Error(`nginx does not respond: ${output}`, { cause });
  }
}
