// The fields of a DHCP message (RFC 2131) as raw payload expressions of nft: offset from the UDP header and length, both in bits.
export const CIADDR = '@th,160,32';
export const YIADDR = '@th,192,32';
export const CHADDR = '@th,288,48';
/**
 * The two places where the message type is looked for: as the first option, or after the server's ID. Linux cannot match at an offset
 * beyond 255 bytes.
 */
export const TYPES = ['@th,1984,24', '@th,2032,24'] as const;
