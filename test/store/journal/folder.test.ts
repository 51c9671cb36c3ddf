import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ioError } from '../../../src/store/journal/folder.ts';
import { missingRecords } from '../../../src/store/journal/codec/format.ts';

describe('errors of the operating system for a data folder', () => {
  const failed = (code: string) => ioError('open /d/LOCK', Object.assign(new Error(`${code}: as it says`), { code }));

  it('an OS error for the data folder includes the remedy if an operator can fix it', () => {
    for (const code of ['EACCES', 'EPERM', 'EROFS', 'EEXIST', 'ENOTDIR']) {
      const { message, details } = failed(code);
      assert.match(message, new RegExp(`^Cannot open /d/LOCK: .*[Ss]elect another folder \\(${code}\\)$`));
      assert.deepEqual(details, { errno: code });
    }
  });

  it('an OS error for the data folder keeps its original text if there is no remedy', () => {
    assert.equal(failed('EIO').message, 'Cannot open /d/LOCK: EIO: as it says');
  });
});

describe('missingRecords', () => {
  it('the error about missing journal records says "record 2 is" for one record, and "records 2 to 3 are" for several', () => {
    assert.equal(missingRecords(2, 2), 'record 2 is missing');
    assert.equal(missingRecords(2, 3, ' of the history'), 'records 2 to 3 of the history are missing');
  });
});
