import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIBVIRT } from '../../../../../src/features/clouds/provider/libvirt/type.ts';
import { testContext } from '../context.ts';
import { never } from '../reading.ts';

describe('the settings of libvirt', () => {
  for (const uri of ['lxc:///system', 'qemu+ssh://ippool@kvm-1.example:2222/system', 'qemu+tls://[fd00::1]/system']) {
    it(`the libvirt provider accepts the URI ${uri}`, () => {
      assert.equal(LIBVIRT.create({ uri }, testContext()).name, 'libvirt');
    });
  }

  for (const uri of [
    'qemu+ext:///system?command=/bin/sh',
    'qemu+ext:///system',
    'qemu+ssh://host/system?command=/tmp/x',
    'qemu+ssh://host/system?netcat=id',
    'qemu+ssh://host/system?no_verify=1',
    'qemu+ssh://-oProxyCommand=id/system',
    'qemu+ssh://-F@host/system',
    'qemu+ssh://%2dF@host/system',
    'qemu+ssh://root:password@host/system',
    'qemu+unix:///system?socket=/run/docker.sock',
    'qemu+tcp://host/system',
    'qemu:///embed?root=/tmp',
    'qemu:///session',
    'qemu:///system\n',
    'test:///etc/shadow',
    'an-alias',
    '',
  ]) {
    it(`the libvirt provider refuses the URI ${JSON.stringify(uri)}`, () => {
      assert.throws(() => LIBVIRT.create({ uri }, testContext()), {
        code: 'invalid_request',
        details: { field: 'settings.uri' },
      });
    });
  }

  it('if virsh is missing, the libvirt provider fails with an error that names the package to install', async () => {
    const provider = LIBVIRT.create({}, testContext({ environment: { PATH: '/nonexistent' } }));
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /install libvirt-clients/ });
  });
});
