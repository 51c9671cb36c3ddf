// The codecs of dns-packet for parts of a message, which @types/dns-packet leaves out.
declare module 'dns-packet' {
  interface Codec {
    encode(text: string, into?: Buffer): Buffer;
    encodingLength(text: string): number;
    /** `bytes` is the number of bytes that the last call has read. */
    readonly decode: { (message: Buffer, offset: number): string; readonly bytes: number };
  }
  const packet: {
    readonly name: Codec;
    /** Returns the codec of a record's data, which is preceded by a two-byte length. */
    record(type: 'A' | 'AAAA' | 'PTR'): Codec;
    encode(message: { id: number; flags: number; questions: { name: string; type: string }[] }): Buffer;
  };
  export default packet;
}
