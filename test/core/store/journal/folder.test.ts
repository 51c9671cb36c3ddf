import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ioError } from '../../../../src/core/store/journal/folder.ts';
import { missingRecords } from '../../../../src/core/store/journal/codec/format.ts';

describe('errors of the operating system for a data folder', () => {
  const failed = (code: string) => ioError('open /d/LOCK', Object.assign(new Error(`${code}: as it says`), { code }));

  it('the message for a file system error in the data folder says how to fix it, if an operator can', () => {
    for (const code of ['EACCES', 'EPERM', 'EROFS', 'EEXIST', 'ENOTDIR']) {
      const { message, details } = failed(code);
      assert.match(message, new RegExp(`^Cannot open /d/LOCK: .*[Ss]elect another folder \\(${code}\\)$`));
      assert.deepEqual(details, { errno: code });
    }
  });

  it("a file system error in the data folder keeps the operating system's message if ippool has no advice for it, as with EIO", () => {
    assert.equal(failed('EIO').message, 'Cannot open /d/LOCK: EIO: as it says');
  });
});

describe('missingRecords', () => {
  it('the error about missing journal records says "record 2 is" for one record, and "records 2 to 3 are" for several', () => {
    assert.equal(missingRecords(2, 2), 'record 2 is missing');
    assert.equal(missingRecords(2, 3, ' of the history'), 'records 2 to 3 of the history are missing');
  });
});
