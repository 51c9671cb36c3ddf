import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import type { Logger } from 'pino';
import { openAuthority } from '../auto-tls/authority.ts';
import { RenewingCertificate } from '../auto-tls/renewing-certificate.ts';
import { type AutoTlsSettings, CA_CERTIFICATE } from '../../config/auto-tls.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import type { Config } from '../../config/config.ts';
import { machineAddresses } from '../../config/machine-names.ts';
import type { ServedTls } from '../../config/server-tls.ts';

/** Gives each TLS port a certificate from the service's own CA. @throws PoolError `usage` if the CA cannot be used */
export async function withCertificates(
  config: Config,
  settings: AutoTlsSettings,
  log: Logger,
  now: () => number,
): Promise<Config> {
  const authority = await openAuthority(settings.dir);
  const ca = resolve(settings.dir, CA_CERTIFICATE);
  const fingerprint = new X509Certificate(authority.certificate).fingerprint256;
  log.info(
    { ca, fingerprint },
    `${authority.isNew ? 'created' : 'using'} the CA ${ca} with the fingerprint ${fingerprint}`,
  );
  if (authority.isNew && clusterBackend(config)) {
    log.warn(
      `all nodes need the same CA: copy ${resolve(settings.dir)} to the other nodes, or replace it with their copy and restart`,
    );
  }

  const addresses = addressReader(log);
  const names = () => [...settings.names, ...settings.machineNames, ...addresses(), 'localhost', '127.0.0.1', '::1'];
  const issue = (files: ServedTls | undefined) => files && RenewingCertificate.issue({ authority, names, files, now });
  const { tls, metrics } = config;
  return {
    ...config,
    tls: await issue(tls),
    metrics: typeof metrics === 'object' ? { ...metrics, tls: await issue(metrics.tls) } : metrics,
  };
}

/** Returns a function that lists this machine's addresses. If they cannot be read, it returns the last list that it read. */
function addressReader(log: Logger): () => readonly string[] {
  let addresses: readonly string[] | undefined;
  return () => {
    try {
      addresses = machineAddresses();
    } catch (error) {
      const remedy = "add AF_NETLINK to the unit's RestrictAddressFamilies, or list them in --tls-name";
      if (!addresses) log.warn({ err: error }, `cannot read this machine's addresses for the certificate: ${remedy}`);
      addresses ??= [];
    }
    return addresses;
  };
}
