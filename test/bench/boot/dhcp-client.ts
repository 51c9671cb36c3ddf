import { createSocket } from 'node:dgram';
import { once } from 'node:events';

// RFC 2131, section 2, and RFC 2132.
const DISCOVER = 1;
const OFFER = 2;
const REQUEST = 3;
const ACK = 5;
const REQUESTED_ADDRESS = 50;
const MESSAGE_TYPE = 53;
const SERVER = 54;
const END = 255;
const MAGIC_COOKIE = [99, 130, 83, 99];
const TIMEOUT_MS = 30_000;

/** Plays many guests on one interface. It never repeats a message. */
export class DhcpClient {
  readonly #socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 22 });
  readonly #waiting = new Map<number, (reply: Buffer) => void>();
  #transactions = 0;

  static async open(): Promise<DhcpClient> {
    const client = new DhcpClient();
    client.#socket.on('message', (reply) => client.#waiting.get(reply.readUInt32BE(4))?.(reply)).bind(68);
    await once(client.#socket, 'listening');
    client.#socket.setBroadcast(true);
    return client;
  }

  /** Takes a lease. @returns the address; undefined if the DISCOVER or the REQUEST got no answer, or was refused */
  async lease(mac: string): Promise<string | undefined> {
    const offer = await this.#exchange(mac, [MESSAGE_TYPE, 1, DISCOVER]);
    if (!offer || optionOf(offer, MESSAGE_TYPE)[0] !== OFFER) return undefined;
    const ip = [...offer.subarray(16, 20)];
    const choice = [REQUESTED_ADDRESS, 4, ...ip, SERVER, 4, ...optionOf(offer, SERVER)];
    const ack = await this.#exchange(mac, [MESSAGE_TYPE, 1, REQUEST, ...choice]);
    return ack && optionOf(ack, MESSAGE_TYPE)[0] === ACK ? ip.join('.') : undefined;
  }

  close(): void {
    this.#socket.close();
  }

  #exchange(mac: string, options: readonly number[]): Promise<Buffer | undefined> {
    const id = ++this.#transactions;
    const message = Buffer.alloc(300);
    message.set([1, 1, 6]); // a request from an Ethernet client
    message.writeUInt32BE(id, 4);
    message.writeUInt16BE(0x8000, 10); // asks for a broadcast reply, because the interface has another MAC
    message.write(mac.replaceAll(':', ''), 28, 'hex');
    message.set([...MAGIC_COOKIE, ...options, END], 236);
    return new Promise((resolve) => {
      const end = (reply?: Buffer) => {
        clearTimeout(timer);
        this.#waiting.delete(id);
        resolve(reply);
      };
      const timer = setTimeout(end, TIMEOUT_MS);
      this.#waiting.set(id, end);
      this.#socket.send(message, 67, '255.255.255.255');
    });
  }
}

function optionOf(message: Buffer, code: number): number[] {
  for (let at = 240; at < message.length && message[at] !== END; at += 2 + message[at + 1]!) {
    if (message[at] === code) return [...message.subarray(at + 2, at + 2 + message[at + 1]!)];
  }
  return [];
}
