// The values of a guest's options; see qm.conf(5) and pct.conf(5).
import { parseMac } from '../net/mac.ts';

/** Parses `key=value,key=value`. */
export function parseProperties(text: string): Partial<Record<string, string>> {
  return Object.fromEntries([...text.matchAll(/([^,=]+)=([^,]*)/g)].map(([, key = '', value]) => [key, value]));
}

/** The MAC in the value of `netN`. Its key is `hwaddr`, `macaddr`, or the model of the device, as in `virtio=BC:24:11:00:00:01`. */
export function macInDevice(device: string): string | undefined {
  return parseMac(/=((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)/i.exec(device)?.[1] ?? '');
}
