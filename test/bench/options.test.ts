import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseOptions, USAGE } from './options.ts';
import { SUITE_NAMES } from './suites.ts';

function parsed(text: string) {
  const options = parseOptions(text.split(' ').filter((word) => word !== ''));
  assert.ok(options);
  return options;
}

describe('bench options', () => {
  it('the benchmark command runs each suite named in its arguments once, and five default suites if none is named', () => {
    assert.deepEqual(parsed('').suites, ['http', 'durable', 'scale', 'restart', 'bulk']);
    assert.deepEqual(parsed('cluster --quick http cluster').suites, ['cluster', 'http']);
  });

  it('the benchmark command reads --rounds, --seconds, --connections, and its other flags into options', () => {
    const text =
      '--rounds 3 --seconds 0.5 --connections 1,64 --callers 8 --kills 2 --allocations 1000000 --folder a --out b --json';
    const { rounds, seconds, connections, callers, kills, allocations, folder, out, format } = parsed(text);
    assert.deepEqual(
      { rounds, seconds, connections, callers, kills, allocations, folder, out, format },
      {
        rounds: 3,
        seconds: 0.5,
        connections: [1, 64],
        callers: [8],
        kills: 2,
        allocations: 1_000_000,
        folder: 'a',
        out: 'b',
        format: 'json',
      },
    );
  });

  it('the benchmark command leaves the number of connections unset if --connections is not given', () =>
    assert.equal(parsed('').connections, undefined));

  it('the cluster startup benchmark uses 200,000 and 1,000,000 allocations, unless --allocations is given', () => {
    assert.deepEqual([parsed('').held, parsed('--allocations 500').held], [[200_000, 1_000_000], [500]]);
  });

  it('bench --quick runs one short round, unless --rounds is given', () => {
    const { rounds, seconds, kills } = parsed('--quick');
    assert.deepEqual({ rounds, seconds, kills }, { rounds: 1, seconds: 0.1, kills: 1 });
    assert.equal(parsed('--quick --rounds 2').rounds, 2);
  });

  for (const [text, named] of [
    ['--rounds many', /--rounds many/],
    ['--rounds 1.5', /--rounds 1\.5/],
    ['--rounds 0', /--rounds 0/],
    ['--connections 1,', /--connections/],
    ['--allocations 17000000', /--allocations 17000000/],
    ['--guests 2000', /--guests 2000/],
    ['--only (', /--only \(/],
    ['--fast', /--fast/],
    ['compare', /compare needs --against/],
    ['compare --against /nonexistent', /--against \/nonexistent: .* build/],
    ['htp', /htp: no suite; there are http, /],
    ['constructor', /constructor: no suite/],
  ] as const) {
    it(`the benchmark command refuses the arguments "${text}", and names what is wrong`, () =>
      assert.throws(() => parsed(text), named));
  }

  it("the benchmark's help explains its usage, and names every suite", () => {
    assert.equal(parseOptions(['--help']), undefined);
    for (const name of SUITE_NAMES) assert.match(USAGE, new RegExp(`^  ${name} `, 'm'));
  });
});
