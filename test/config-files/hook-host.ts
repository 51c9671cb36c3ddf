import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { HOOK, runHook } from './hook-run.ts';

/** A host whose copy of config/ takes a folder for /etc and /usr/local, and its user for root. test/real-host runs the script unchanged. */
export function hookHostIn(folder: string, settings: Readonly<Record<string, string>>) {
  const script = join(folder, 'config/hook-host.sh');
  cpSync(dirname(HOOK), dirname(script), { recursive: true });
  const text = readFileSync(script, 'utf8');
  const confined = text.replaceAll(/=\/(etc|usr\/local)\//g, (_, top) => `=${folder}/${top}/`);
  writeFileSync(script, confined.replace('"$(id -u)" = 0', 'true').replace('if [ "$owner" = root ]', 'if true'));

  mkdirSync(join(folder, 'etc/libvirt/hooks'), { recursive: true });
  const settingsFile = join(folder, 'etc/ippool-hook.env');
  const configure = (more = {}) => {
    const all = { IPPOOL_RUN_DIR: join(folder, 'run'), IPPOOL_LIST_COMMAND: 'cat vms', ...settings, ...more };
    const lines = Object.entries(all).map(([name, value]) => `export ${name}='${value}'\n`);
    writeFileSync(settingsFile, lines.join(''));
  };
  configure();

  /** Runs a line of shell in the folder. The variables of a terminal must not count, so they are wrong. */
  const run = (line: string) =>
    runHook({ folder, url: 'no-url', env: { IPPOOL_TOKEN: 'wrong' }, shell: 'sh', wrapper: '-c' }, [line]);
  return {
    folder,
    settingsFile,
    configure,
    run,
    /** @param vms the output of the hypervisor's listing */
    endLeaks: (vms: string, flag = '') => {
      writeFileSync(join(folder, 'vms'), vms);
      return run(`config/hook-host.sh end-leaks ${flag}`);
    },
  };
}
