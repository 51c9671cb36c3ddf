// The variables of OpenStack's own clients: https://docs.openstack.org/python-openstackclient/latest/cli/authentication.html
import { readFile } from 'node:fs/promises';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderContext } from '../provider.ts';

type Variables = ProviderContext['environment'];

export interface NeutronCredentials {
  /** The URL of Keystone's v3 API, without a trailing slash. */
  readonly url: string;
  /** The member `auth.identity` of a request for a token. */
  readonly identity: object;
  /** The member `auth.scope`. An application credential has none: it is bound to its project. */
  readonly scope: object | undefined;
  /** Which endpoints of the catalog to use. */
  readonly interface: string;
  readonly region: string | undefined;
  /** The CA certificates, in PEM format. */
  readonly ca: string | undefined;
}

/**
 * Reads the variables OS_* from a secret or from the environment, never from both. They include the URL, so that no setting
 * decides where a password goes.
 *
 * @throws ProviderError `denied`, which names the variable that is missing
 */
export async function readCredentials(
  secret: string | undefined,
  context: ProviderContext,
): Promise<NeutronCredentials> {
  const variables = secret === undefined ? context.environment : parseOpenrc(await context.readSecret(secret));

  const find = (name: string) => variables[`OS_${name}`] || undefined;
  const need = (name: string) => {
    const value = find(name);
    if (value !== undefined) return value;
    const place = secret === undefined ? 'The environment' : `The secret ${secret}`;
    throw new ProviderError('denied', `${place} has no value for OS_${name}: set it as in an openrc file`);
  };
  /** Identifies a user or a project, either by ID or by name and domain. */
  const reference = (kind: 'USER' | 'PROJECT', name: string) => {
    const [id, domainId, domain] = ['ID', 'DOMAIN_ID', 'DOMAIN_NAME'].map((each) => find(`${kind}_${each}`));
    return id
      ? { id }
      : { name: need(name), domain: domain && !domainId ? { name: domain } : { id: domainId ?? 'default' } };
  };

  const common = {
    url: `${need('AUTH_URL').replace(/(?:\/v3)?\/*$/, '')}/v3`,
    interface: (find('INTERFACE') ?? 'public').replace(/URL$/, ''),
    region: find('REGION_NAME'),
    ca: await readCa(find('CACERT')),
  };

  if (!Object.keys(variables).some((name) => name.startsWith('OS_APPLICATION_CREDENTIAL_') && variables[name])) {
    const user = { ...reference('USER', 'USERNAME'), password: need('PASSWORD') };
    const scope = { project: reference('PROJECT', 'PROJECT_NAME') };
    return { ...common, identity: { methods: ['password'], password: { user } }, scope };
  }

  const name = find('APPLICATION_CREDENTIAL_NAME');
  const which = name ? { name, user: reference('USER', 'USERNAME') } : { id: need('APPLICATION_CREDENTIAL_ID') };
  const application_credential = { ...which, secret: need('APPLICATION_CREDENTIAL_SECRET') };
  return { ...common, identity: { methods: ['application_credential'], application_credential }, scope: undefined };
}

/**
 * Parses the assignments of an openrc file without running a shell. Values that need a shell, such as `"$OS_PASSWORD_INPUT"`, are skipped.
 */
function parseOpenrc(text: string): Variables {
  const assignment =
    /^\s*(?:export\s+)?(OS_\w+)=(?:'([^']*)'|"((?:[^"$`\\]|\\.)*)"|([^\s'"$`\\]*))(?:[ \t]+#.*|[ \t]*)$/gm;
  const entries = [...text.matchAll(assignment)].map(
    ([, name = '', single, double, bare]) =>
      [name, single ?? double?.replaceAll(/\\(["$`\\])/g, '$1') ?? bare] as const,
  );
  return Object.fromEntries(entries);
}

async function readCa(file: string | undefined): Promise<string | undefined> {
  try {
    return file && (await readFile(file, 'utf8'));
  } catch (error) {
    throw new ProviderError(
      'denied',
      `OS_CACERT is ${file}, which cannot be read (${(error as NodeJS.ErrnoException).code})`,
    );
  }
}
