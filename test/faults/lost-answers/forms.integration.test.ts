import { after, before, describe, it } from 'node:test';
import type { Browser } from 'playwright-core';
import { startChromium } from '../../support/programs/chromium.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { changeOfForm } from './form-site.ts';
import { FORM_CASES } from './forms.ts';
import { survivesLosses } from './trial.ts';

describe('a form whose answer or second request is lost, and whose button is then pressed again', () => {
  let browser: Browser;
  before(async () => {
    browser = await startChromium();
  });
  after(() => browser.close());

  for (const form of FORM_CASES.filter(({ isQuick }) => isQuick === true || IS_FULL_SIZE)) {
    it(`the form that ${form.name} ends as an undisturbed run does, and is never half done`, () =>
      survivesLosses(changeOfForm(form, () => browser)));
  }
});
