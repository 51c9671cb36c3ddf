import type { ProviderType } from '../provider.ts';
import { textSetting } from '../setting.ts';
import { libvirtProvider } from './provider.ts';

const FORMS = 'qemu:///system, qemu+ssh://USER@HOST/system, or qemu+tls://HOST/system';
const MODES = 'route, nat, open, or none';
const DRIVER = '(?:qemu|lxc|xen|bhyve|ch)';
const HOST = String.raw`(?:\w[\w.-]*|\[[0-9a-fA-F:]+\])(?::\d{1,5})?`;
/**
 * Allows only a few forms of URI, because a libvirt URI can do much more (https://libvirt.org/uri.html). The transport `ext` and the
 * parameters `command` and `netcat` run programs; `socket`, `keyfile`, and `test:///PATH` open files; a session starts a daemon; and `tcp`
 * offers the credentials in auth.conf to any host.
 */
const URI = new RegExp(
  String.raw`^(?:test:///default|${DRIVER}(?:://|\+tls://${HOST}|\+ssh://(?:\w[\w.-]*@)?${HOST})/system)$`,
);

/** The networks, leases, and domains of a host of libvirt. */
export const LIBVIRT: ProviderType = {
  name: 'libvirt',
  settings: {
    uri: `${FORMS}; default: qemu:///system`,
    forward: `the forward mode of networks that ippool creates: ${MODES}; default: route`,
  },
  create(settings, context) {
    const uri = textSetting(settings, 'uri', URI, `${FORMS}, without parameters`);
    const forward = textSetting(settings, 'forward', /^(?:route|nat|open|none)$/, MODES);
    return libvirtProvider(uri ?? 'qemu:///system', forward ?? 'route', context);
  },
};
