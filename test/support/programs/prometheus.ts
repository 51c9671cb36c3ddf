import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../until.ts';
import { cached } from './cache.ts';
import { freePorts } from './etcd.ts';
import { missingProgram, pathOf } from './tools.ts';

/** The path of Prometheus or promtool: from the PATH, otherwise from the cache. @throws Error when it is missing */
export function prometheusProgram(name: 'prometheus' | 'promtool'): string {
  return pathOf(name) ?? join(cached('prometheus'), 'usr/bin', name);
}

interface PrometheusOptions {
  /** Where it may write. */
  readonly folder: string;
  /** URLs of metrics. */
  readonly targets: readonly string[];
  /** A file with alerts. */
  readonly rules: string;
}

/** Starts a Prometheus that scrapes and evaluates its rules twice a second. It exits with this process, however that exits. */
export async function startPrometheus({ folder, targets, rules }: PrometheusOptions) {
  const [port = 0] = await freePorts(1);
  const config = join(folder, 'prometheus.yaml');
  const static_configs = [{ targets: targets.map((url) => new URL(url).host) }];
  const settings = { global: { scrape_interval: '500ms', evaluation_interval: '500ms' }, rule_files: [rules] };
  // JSON is YAML.
  writeFileSync(config, JSON.stringify({ ...settings, scrape_configs: [{ job_name: 'ippool', static_configs }] }));
  const flags = [`--web.listen-address=127.0.0.1:${port}`, `--storage.tsdb.path=${join(folder, 'prometheus')}`];
  const program = [prometheusProgram('prometheus'), `--config.file=${config}`, ...flags, '--log.level=error'];
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...program], { stdio: ['ignore', 'inherit', 'inherit'] });
  const url = `http://127.0.0.1:${port}`;
  await until('Prometheus is ready', async () => {
    if (child.exitCode !== null) throw new Error(`Prometheus exited with ${child.exitCode}`);
    return (await fetch(`${url}/-/ready`).catch(() => undefined))?.ok;
  });
  const ask = async <T>(path: string): Promise<T> => {
    const response = await fetch(`${url}/api/v1/${path}`);
    const { data, error } = (await response.json()) as { data: T; error?: string };
    if (error !== undefined) throw new Error(`${decodeURIComponent(path)}: ${error}`);
    return data;
  };
  return {
    /** The values that an instant query returns now. */
    query: async (expr: string): Promise<number[]> => {
      const path = `query?query=${encodeURIComponent(expr)}`;
      const { result } = await ask<{ result: { value: [number, string] }[] }>(path);
      return result.map(({ value }) => Number(value[1]));
    },
    /** The alerts that have not been evaluated yet, or only with an error. */
    openRules: async (): Promise<string[]> => {
      const { groups } = await ask<{ groups: { rules: { name: string; health: string }[] }[] }>('rules');
      if (groups.length === 0) throw new Error('no rules are loaded');
      return groups.flatMap(({ rules: all }) => all.flatMap(({ name, health }) => (health === 'ok' ? [] : [name])));
    },
    stop: async (): Promise<void> => {
      const exit = once(child, 'exit');
      child.kill('SIGKILL');
      await exit;
    },
  };
}

/**
 * For the `skip` of a test that needs Prometheus: what to install, or false when nothing is missing.
 *
 * @throws Error with the same text when CI is set: no test is skipped there
 */
export function missingPrometheus(): string | false {
  return missingProgram(() => prometheusProgram('promtool'));
}

/** Runs promtool. Returns what it prints, which is nothing but "SUCCESS" or empty if all is well. */
export function promtool(
  args: readonly string[],
  input = '',
): { readonly status: number | null; readonly text: string } {
  const { status, stdout, stderr } = spawnSync(prometheusProgram('promtool'), args, { input, encoding: 'utf8' });
  return { status, text: stdout + stderr };
}
