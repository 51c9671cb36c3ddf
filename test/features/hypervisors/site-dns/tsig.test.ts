import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { parseKey } from '../../../../src/features/hypervisors/site-dns/key.ts';
import { decodeResponse, sized, transferMessage } from '../../../../src/features/hypervisors/site-dns/message.ts';
import { DnsServer } from '../../../../src/features/hypervisors/site-dns/server.ts';
import { Signer } from '../../../../src/features/hypervisors/site-dns/tsig.ts';

const KEY_TEXT = 'key ippool { algorithm hmac-sha256; secret "dGVzdA=="; };';
const KEY = parseKey(KEY_TEXT, 'ippool.key');

// The responses of BIND 9.18 to a transfer of vm.test with the ID 1, signed at NOW and at EARLIER.
const NOW = 1798289357000;
const EARLIER = 1798288357000;
const TRANSFER = [
  'AAGEAAABAAEAAAABAnZtBHRlc3QAAPwAAcAMAAYAAQAAASwAKQJucwRzaXRlBHRlc3QABHJvb3TAKAAAAAEAAA4QAAAOEAAJOoAAAAA8BmlwcG9vbAAA+gD/AAAAAAA9C2htYWMtc2hhMjU2AAAAay+3zQEsACBDLDds/H0VThMwvu1WjHL9O4/ngDsgdWmxcXjEImA6OQABAAAAAA==',
  'AAGEAAAAAAEAAAABAnZtBHRlc3QAAAIAAQAAASwADgJucwRzaXRlBHRlc3QABmlwcG9vbAAA+gD/AAAAAAA9C2htYWMtc2hhMjU2AAAAay+3zQEsACD1P20wABDd0jSzkSHzRNLi6CT4/f+0B+TBygFdhQPGZQABAAAAAA==',
  'AAGEAAAAAAEAAAABAnZtBHRlc3QAAAYAAQAAASwAKQJucwRzaXRlBHRlc3QABHJvb3TAIgAAAAEAAA4QAAAOEAAJOoAAAAA8BmlwcG9vbAAA+gD/AAAAAAA9C2htYWMtc2hhMjU2AAAAay+3zQEsACBJxmbogwQqfBe5L5nn2pNPNvsVKoqIZmm9QmF3GSuLNAABAAAAAA==',
].map((text) => Buffer.from(text, 'base64'));
const BAD_TIME = Buffer.from(
  'AAGACQABAAAAAAABAnZtBHRlc3QAAPwAAQZpcHBvb2wAAPoA/wAAAAAAQwtobWFjLXNoYTI1NgAAAGsvs+UBLAAgE57fkoqDXQDnaMsE0v3TW8G6g598L+j1jCAw77rIkm0AAQASAAYAAGsvt84=',
  'base64',
);

/** @returns the first reason to distrust the messages */
function verify(messages: readonly Buffer[], { signedAt = NOW, receivedAt = NOW, id = 1 } = {}): string | undefined {
  let now = signedAt;
  const signer = new Signer(KEY, () => now);
  const request = transferMessage('vm.test');
  request.writeUInt16BE(id);
  signer.sign(request);
  now = receivedAt;
  return messages
    .map((message, index) => signer.verify(message, decodeResponse(message), index === messages.length - 1))
    .find((text) => text !== undefined);
}

describe('the signature of a DNS response', () => {
  it('a valid TSIG signature is accepted on each message of a zone transfer', () => {
    assert.equal(verify(TRANSFER), undefined);
  });

  it('a TSIG-signed response is refused if a message is changed, missing, or for another request', () => {
    for (const changed of TRANSFER) {
      const copy = Buffer.from(changed);
      copy.write('xx', copy.indexOf('site'));
      assert.match(String(verify(TRANSFER.map((each) => (each === changed ? copy : each)))), /invalid signature/);
    }
    assert.match(String(verify(TRANSFER.toSpliced(1, 1))), /invalid signature/);
    assert.match(String(verify(TRANSFER, { id: 2 })), /invalid signature/);
  });

  it('a DNS zone transfer is rejected if its last message has no TSIG signature', () => {
    assert.match(String(verify([...TRANSFER.slice(0, 2), Buffer.alloc(12)])), /without a signature/);
  });

  it('a DNS zone transfer is rejected if 100 consecutive messages have no TSIG signature', () => {
    const withUnsigned = (length: number) =>
      String(verify(TRANSFER.toSpliced(1, 0, ...Array.from({ length }, () => Buffer.alloc(12)))));
    assert.match(withUnsigned(99), /invalid signature/);
    assert.match(withUnsigned(100), /without a signature/);
  });

  it('TSIG verification of a DNS response reports BADTIME if the clocks of ippool and the DNS server are more than five minutes apart', () => {
    assert.match(String(verify([BAD_TIME], { signedAt: EARLIER, receivedAt: EARLIER })), /BADTIME/);
    assert.match(String(verify(TRANSFER, { receivedAt: NOW + 301_000 })), /BADTIME/);
  });

  const RESPONSES: readonly [string, Buffer, RegExp][] = [
    ['an unsigned success', sized(Buffer.alloc(12)), /responded with NOERROR and without a signature/],
    ['a malformed message', sized(Buffer.alloc(3)), /sent a malformed response/],
    ['half a message', Buffer.from([0, 12, 0]), /closed the connection/],
  ];
  for (const [name, bytes, message] of RESPONSES) {
    it(`a DNS update fails if the server answers with ${name} instead of a response with a valid TSIG signature`, async (t) => {
      const listener = createServer((socket) => socket.once('data', () => socket.end(bytes))).listen(0, '127.0.0.1');
      t.after(() => listener.close());
      await once(listener, 'listening');
      const { port } = listener.address() as AddressInfo;
      const server = new DnsServer({ host: '127.0.0.1', port, key: KEY, now: () => NOW });
      await assert.rejects(server.update('vm.test', [], new AbortController().signal), { message });
    });
  }
});

describe('a key file', () => {
  it('a TSIG key file may have comments, quotes, and a secret with slashes, which no log shows', () => {
    const text = '# key old {}\nkey "Site.Key." { // new\n algorithm "HMAC-SHA512"; /* ; */\n secret "//8=";\n};';
    const key = parseKey(text, 'file');
    assert.deepEqual([key.name, key.algorithm, [...key.secret.export()]], ['site.key', 'hmac-sha512', [255, 255]]);
    assert.doesNotMatch(JSON.stringify(key) + inspect(key), /255|ff|\/\/8/);
  });

  const REFUSED: readonly [string, RegExp][] = [
    ['dGVzdA==', /not a BIND key file/],
    [KEY_TEXT.replace('==', '!'), /not a BIND key file/],
    [KEY_TEXT.replace('sha256', 'md5'), /needs the algorithm/],
    [KEY_TEXT + KEY_TEXT, /has 2 keys/],
  ];
  for (const [text, message] of REFUSED) {
    it(`an invalid TSIG key file is refused with an error that does not reveal the secret: ${text}`, () => {
      assert.throws(() => parseKey(text, 'file'), { code: 'usage', message });
      assert.throws(() => parseKey(text, 'file'), { message: /^(?!.*dGVz)/ });
    });
  }
});
