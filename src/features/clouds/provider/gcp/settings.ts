import type { ProviderSettings } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { invalidSetting, listSetting, textSetting } from '../setting.ts';

export const GCP_SETTINGS = {
  projects: 'comma-separated project IDs; with a shared VPC, the host project and its service projects',
  regions: 'comma-separated regions; default: all',
  credentials:
    'the name of a secret with the key of a service account as JSON; default: Application Default Credentials',
  subscription: 'a Pub/Sub subscription to which a log sink sends changes: projects/PROJECT/subscriptions/NAME',
} as const;

export interface GcpSettings {
  /** The project IDs, at least one. */
  readonly projects: readonly string[];
  readonly regions: readonly string[] | undefined;
  readonly credentials: string | undefined;
  readonly subscription: string | undefined;
}

// These values become parts of URL paths. The ID of an old project begins with a domain, as in example.com:shop.
const PROJECT = /^(?:[a-z0-9][a-z0-9.-]*:)?[a-z][a-z0-9-]{2,28}[a-z0-9]$/;
export const GCP_REGION = /^[a-z]+-[a-z]+\d+$/;
const SUBSCRIPTION = /^projects\/[a-z0-9][a-z0-9.:-]*\/subscriptions\/[A-Za-z][\w.~+-]{2,254}$/;

/** @throws PoolError `invalid_request`, which names the setting */
export function parseGcpSettings(settings: ProviderSettings): GcpSettings {
  const rule = 'comma-separated project IDs, such as shop-prod,shop-test';
  const projects = listSetting(settings, 'projects', PROJECT, rule);
  if (!projects) throw invalidSetting('projects', rule);
  return {
    projects,
    regions: listSetting(settings, 'regions', GCP_REGION, 'comma-separated regions, such as europe-west1,us-east1'),
    credentials: secretSetting(settings, 'credentials'),
    subscription: textSetting(
      settings,
      'subscription',
      SUBSCRIPTION,
      'a name such as projects/shop-prod/subscriptions/ippool',
    ),
  };
}
