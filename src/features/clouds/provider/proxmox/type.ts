import type { ProviderType } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { invalidSetting, textSetting } from '../setting.ts';
import { ProxmoxApi } from './cluster.ts';
import { proxmoxProvider } from './provider.ts';

const NODE_URL = /^(https:\/\/[^\s/@?#\\]+)(?:\/api2\/json)?\/?$/;

/** The SDN and the guests of Proxmox VE. */
export const PROXMOX: ProviderType = {
  name: 'proxmox',
  settings: {
    url: 'the URL of any node, such as https://pve1.example:8006',
    token: 'the name of a secret with an API token: USER@REALM!NAME=UUID',
    ca: "the name of a secret with a copy of /etc/pve/pve-root-ca.pem; default: the system's CAs",
    ipam: 'the ID of the IPAM in Proxmox that gets its addresses from ippool, if there is one',
  },
  create(settings, context) {
    const url = NODE_URL.exec(settings.url ?? '')?.[1];
    if (url === undefined || !URL.canParse(url)) {
      throw invalidSetting('url', 'the URL of a node, such as https://pve1.example:8006');
    }
    const token = secretSetting(settings, 'token');
    if (token === undefined) throw invalidSetting('token', 'the name of a secret with an API token');
    const ipam = textSetting(
      settings,
      'ipam',
      /^(?!pve$)[a-zA-Z][a-zA-Z0-9]+$/,
      'the ID of an IPAM that asks ippool, which pve does not',
    );
    return proxmoxProvider(new ProxmoxApi({ url, token, ca: secretSetting(settings, 'ca') }, context), context, ipam);
  },
};
