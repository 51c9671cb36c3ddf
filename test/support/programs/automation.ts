import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';
import { quoted } from './machine.ts';
import { missingProgram } from './tools.ts';

const PACKAGES = 'usr/lib/python3/dist-packages';
/** By default, Ansible polls its workers every millisecond, and starts several shells to copy each module to a temporary folder. */
const ANSIBLE_CFG = '[defaults]\ninternal_poll_interval = 0.02\n[connection]\npipelining = true\n';

/** For `skip`: why OpenTofu, Ansible, or pynetbox cannot run, or false. */
export function missingAutomation(): string | false {
  return missingProgram(() => ['opentofu', 'ansible', 'netbox-clients'].map(cached));
}

/**
 * The variables with which OpenTofu, Ansible, and pynetbox run. OpenTofu finds its provider in a local folder, and asks no registry.
 * The PATH belongs before the usual one.
 *
 * @param home a folder that they may fill
 */
export function automationVariables(home: string): Record<string, string> {
  const tofu = cached('opentofu');
  const ansible = cached('ansible');
  const netbox = cached('netbox-clients');
  // conda-forge files every provider under "hashicorp".
  const source = join(tofu, 'plugins/registry.terraform.io/hashicorp/restapi/3.0.0');
  const target = join(home, 'plugins/registry.opentofu.org/mastercard/restapi/3.0.0');
  mkdirSync(target, { recursive: true });
  for (const platform of readdirSync(source)) symlinkSync(join(source, platform), join(target, platform));
  // The packages are for Debian's Python, which may not be the first on the PATH.
  mkdirSync(join(home, 'python'));
  symlinkSync('/usr/bin/python3', join(home, 'python/python3'));
  writeFileSync(join(home, '.ansible.cfg'), ANSIBLE_CFG);
  return {
    PATH: `${tofu}/bin:${ansible}/usr/bin:${home}/python`,
    HOME: home,
    LC_ALL: 'C.UTF-8',
    CHECKPOINT_DISABLE: '1',
    TF_CLI_ARGS: '-no-color',
    TF_CLI_ARGS_init: `-plugin-dir=${home}/plugins`,
    PYTHONPATH: `${ansible}/${PACKAGES}:${netbox}/${PACKAGES}`,
  };
}

/**
 * As {@link automationVariables}, for the current Ansible and its collections. They use the pynetbox of the checkout that
 * IPPOOL_PYNETBOX names, or else Debian's, because conda-forge has none.
 */
export function currentNetboxVariables(home: string): Record<string, string> {
  const debian = join(cached('netbox-clients'), PACKAGES);
  const modules = join(home, 'modules');
  mkdirSync(modules);
  symlinkSync(join(process.env.IPPOOL_PYNETBOX ?? debian, 'pynetbox'), join(modules, 'pynetbox'));
  symlinkSync(join(debian, 'six.py'), join(modules, 'six.py'));
  writeFileSync(join(home, '.ansible.cfg'), ANSIBLE_CFG);
  return { PATH: `${cached('ansible-current')}/bin`, HOME: home, LC_ALL: 'C.UTF-8', PYTHONPATH: modules };
}

/** A line of shell that sets such variables. */
export function automationExports(home: string, variablesOf = automationVariables): string {
  const pairs = Object.entries(variablesOf(home));
  return `export ${pairs.map(([name, value]) => `${name}=${quoted(value)}${name === 'PATH' ? ':"$PATH"' : ''}`).join(' ')}`;
}
