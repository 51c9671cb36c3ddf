import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CA_CERTIFICATE, CA_FOLDER, CA_KEY } from '../../../../config/auto-tls.ts';
import { readTextIfExists } from '../../files.ts';
import type { Programs } from '../../programs.ts';
import { setupRefusal } from '../../steps.ts';

/** An archive of the CA's folder, as docs/operate/certificates.md makes it. */
const CA_ARCHIVE = 'ippool-ca.tar';

export interface RestoredAuthority {
  /** The CA's private key, in PEM format. */
  readonly key: string;
  readonly certificate: string;
  /** The folder or archive that the CA was read from. */
  readonly source: string;
}

/**
 * Finds the old service's CA in the folder with the user's copies, or else on this machine.
 *
 * @param own the folder of this machine's CA, if that may be used
 * @throws PoolError if the CA is incomplete or damaged
 */
export async function findAuthority(
  folder: string,
  own: string | undefined,
  programs: Programs,
): Promise<RestoredAuthority | undefined> {
  const hasCa = (each: string) => existsSync(join(each, CA_KEY));
  const archive = join(folder, CA_ARCHIVE);
  const found = [join(folder, CA_FOLDER), folder].find(hasCa);
  if (found === undefined && existsSync(archive)) {
    const extract = async (name: string) => {
      const { isSuccess, stdout } = await programs.attempt('tar', '-xOf', archive, join(CA_FOLDER, name));
      return isSuccess ? stdout : undefined;
    };
    return checked(archive, await extract(CA_KEY), await extract(CA_CERTIFICATE));
  }
  const source = found ?? (own !== undefined && hasCa(own) ? own : undefined);
  return source === undefined
    ? undefined
    : checked(source, readTextIfExists(join(source, CA_KEY)), readTextIfExists(join(source, CA_CERTIFICATE)));
}

function checked(source: string, key: string | undefined, certificate: string | undefined): RestoredAuthority {
  const unusable = (problem: string) =>
    setupRefusal(`The CA in ${source} is unusable: ${problem}. Copy ${CA_KEY} and ${CA_CERTIFICATE} again`);
  if (key === undefined || certificate === undefined) {
    throw unusable(`${key === undefined ? CA_KEY : CA_CERTIFICATE} is missing`);
  }
  const parse = <T>(name: string, read: () => T): T => {
    try {
      return read();
    } catch {
      throw unusable(`${name} is damaged`);
    }
  };
  const parsed = parse(CA_CERTIFICATE, () => new X509Certificate(certificate));
  if (!parsed.ca || !parsed.checkPrivateKey(parse(CA_KEY, () => createPrivateKey(key)))) {
    throw unusable(`${CA_CERTIFICATE} is not the CA certificate for ${CA_KEY}`);
  }
  return { key, certificate, source };
}
