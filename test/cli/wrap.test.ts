import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { wrap, wrapAdvice, wrapCommand } from '../../src/cli/help/wrap.ts';

describe('wrap', () => {
  it('wrap breaks lines between words, and indents continuation lines', () => {
    const text = 'How an address is chosen  (default round-robin)';
    assert.equal(wrap(text, 4, 29), 'How an address is chosen\n    (default round-robin)');
    assert.equal(wrap(text, 4, 120), text);
  });

  it("a firewall's command stays on one line, because its first words alone would open every port", () => {
    const command =
      'ufw prepend allow in on br0 to any port 67 proto udp && ufw prepend allow in on br0 from 10.1.0.0/24 to any port 53';
    for (const fill of [wrap, wrapAdvice]) {
      assert.equal(
        fill(`if guests get no lease or no DNS: ${command}`, 0, 25),
        `if guests get no lease or\nno DNS:\n${command}`,
      );
    }
  });

  it('wrap keeps an overlong word whole, and uses at least 20 columns', () => {
    assert.equal(
      wrap('see http://127.0.0.1:8080/api/v1 there', 10, 12),
      'see\n          http://127.0.0.1:8080/api/v1\n          there',
    );
  });
});

describe('wrapCommand', () => {
  const command = 'ippool allocate -k 5 --description "Load balancer pool" --separate';

  it('a printed command that exactly fits the line width is not wrapped', () => {
    assert.equal(wrapCommand(command, 2, command.length + 2), command);
  });

  it('wrapping a long command keeps a flag and its value on one line if they fit, and does not split a quoted value', () => {
    assert.equal(
      wrapCommand(command, 0, 44),
      'ippool allocate -k 5 \\\n    --description "Load balancer pool" \\\n    --separate',
    );
    assert.equal(
      wrapCommand(command, 0, 38),
      'ippool allocate -k 5 --description \\\n    "Load balancer pool" --separate',
    );
  });
});

describe('wrapAdvice', () => {
  it('wrapAdvice keeps a suggested command on one line, and wraps the sentence around it', () => {
    for (const [text, lines] of [
      [
        'If it is wrong, run ippool vm move a --to hv2 --force',
        ['If it is wrong, run', 'ippool vm move a --to hv2 --force'],
      ],
      [
        'To check, run ippool why 10.1.0.5 as root on the host',
        ['To check, run', 'ippool why 10.1.0.5 as', 'root on the host'],
      ],
      ['First of all, see ippool vm list. Then wait', ['First of all, see', 'ippool vm list. Then', 'wait']],
      ['Check first that ippool serves its network', ['Check first that ippool', 'serves its network']],
    ] as const) {
      assert.deepEqual(wrapAdvice(text, 0, 24).split('\n'), lines);
    }
  });
});
