import { createHash } from 'node:crypto';

/** The SHA-256 checksums of the units of config/ in earlier releases. Add one when a file changes after a release. */
const CHECKSUMS: readonly string[] = [
  // ippool.service
  '23f726568587b4521c66b8001c3e88838cd1042e93ba5bb18557e87072c987e3',
  '119a3ee90c7e245423dd50119be797ce21fc091d61662789c44e10b263836e25',
  '4fd9aa5f4fd4859c3531e6656d2ab6f1b74dd3a76e736b930cd5ad74a577e3f5',
  '3b209a59b383a5c86a515cecce2ef2651d4a2b7d36f8d52b78ea71fb30dc43bc',
  'ce55a2208e3a763a2e5d2b8e5476303040346c3201224aadd8cd082d5ae89408',
  // ippool-dnsmasq@.service
  '928f8763136d2eb2c5fe1e2f9258014bd99a34fbd4a4ae3c45922264e6e6be2d',
];

/** Whether a unit is exactly what an earlier release has shipped or printed, so that replacing it loses nothing. */
export function isReleasedUnit(text: string): boolean {
  return CHECKSUMS.includes(createHash('sha256').update(text).digest('hex'));
}
