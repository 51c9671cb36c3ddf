import { rangesOf, Setting } from '../setting.ts';

/** 10.0.0.0/24: .1 gateway, .5 allocated to a, .6 cooling for b, .7 reserved for c, .8 reserved, .9 excluded, from .200 none. */
export function busy() {
  const setting = new Setting();
  const network = setting.add('n', '10.0.0.0/24', {
    gateway: '10.0.0.1',
    excluded: rangesOf(['10.0.0.9']),
    ranges: rangesOf(['10.0.0.0-10.0.0.199']),
    cooldown_seconds: 60,
  });
  setting.allocate(network, 'a', { ip: '10.0.0.5' });
  setting.allocate(network, 'b', { ip: '10.0.0.6' });
  setting.release(network, 'b');
  setting.reserve(network, 'r7', '10.0.0.7', 'c');
  setting.reserve(network, 'r8', '10.0.0.8');
  return { setting, network };
}
