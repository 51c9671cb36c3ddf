// Turns a form of the console, and the commands that prepare its site, into a change for the trial.
import assert from 'node:assert/strict';
import type { Browser, Locator, Page, Request } from 'playwright-core';
import { bundleConsole } from '../../../scripts/web/bundle.mjs';
import type { PageFile } from '../../../src/server/http/routes/console.ts';
import { openPage } from '../../support/programs/chromium.ts';
import { until } from '../../support/until.ts';
import { loginPage } from '../../web/pages/login.ts';
import { tablePage } from '../../web/pages/table.ts';
import { type CommandCase, type CommandSite, ROOT, startCommandSite } from './command-site.ts';
import type { Change } from './trial.ts';

export type FormPage = ReturnType<typeof tablePage> & { readonly page: Page };

export interface FormCase extends Pick<CommandCase, 'isQuick' | 'given' | 'files' | 'options' | 'prepare'> {
  readonly name: string;
  /** The page, such as `#/vms/web1`. `$ID` stands for the result of `prepare`. */
  readonly hash: string;
  /** Opens the form, and fills it in. A change without a dialog returns its button, or its only field. */
  readonly fill: (page: FormPage) => Promise<Locator | void>;
  /** What the user does after a failure, if the button cannot be pressed again. */
  readonly recover?: (page: FormPage) => Promise<void>;
  /** Set if the service refuses the repetition. The form must then say that the first attempt may have succeeded. */
  readonly refusesRepetition?: boolean;
  /** @param secrets those that the console has shown, each once */
  readonly verify?: (site: CommandSite, secrets: readonly string[]) => Promise<void> | void;
}

let files: Promise<readonly PageFile[]> | undefined;

/** The service runs in this process, so it lacks the console that the build puts into it. */
async function consoleFiles(): Promise<readonly PageFile[]> {
  const { source } = await bundleConsole();
  return (await import(`data:text/javascript,${encodeURIComponent(source)}`)).FILES;
}

export function changeOfForm(form: FormCase, browser: () => Browser): Change<CommandSite> {
  const options = () => ({ ...form.options?.(), consoleFiles: () => (files ??= consoleFiles()) });
  return {
    name: form.name,
    // A form never retries by itself, so an outage changes only what the page can load meanwhile.
    skipsOutages: !form.isQuick,
    start: async () => {
      const site = await startCommandSite({ ...form, line: form.hash, options });
      const stop = async () => {
        for (const context of browser().contexts()) await context.close();
        await site.stop();
      };
      return { ...site, stop };
    },
    open: async (url, site) => {
      const { page } = await openPage(browser(), `${url}/${site.line}`);
      await loginPage(page).signIn(ROOT);
      const parts = { ...tablePage(page), page };
      const button = (await form.fill(parts)) ?? undefined;

      const user = await userOf(page, button);
      let presses = 0;
      let said = '';
      const send = async () => {
        if (presses > 0 && form.recover) return form.recover(parts).then(() => true);

        let { isDone, hint } = await user.press();
        if (!isDone && hint.endsWith('anyway') && !hint.includes('may have')) ({ isDone, hint } = await user.press());

        said = hint;
        if (++presses > 1 && !isDone) assert.ok(form.refusesRepetition && hint.includes('earlier attempt'), hint);
        return isDone;
      };
      const { verify } = form;
      return { send, lastWords: () => said, verify: verify && (() => verify(site, [...user.secrets])) };
    },
  };
}

/** Presses the button of the open dialog, or the given one, and dismisses the secrets that the console then shows. */
async function userOf(page: Page, plain: Locator | undefined) {
  const target = plain ?? page.locator('dialog[open] button[type=submit]:enabled');
  const button = await target.elementHandle();
  assert.ok(button);
  const isIdle = watchChanges(page);
  const secrets = new Set<string>();

  const press = async () => {
    // The page follows the change by itself, and may have closed the form.
    await button.evaluate((element: HTMLElement) => {
      if (element instanceof HTMLInputElement) element.form?.requestSubmit();
      else if (element.isConnected) element.click();
    });
    // Only the button of a dialog shows that it is busy. Any other is done when it is gone, or when the page shows a problem.
    const isSettled = () =>
      button.evaluate(
        (element) =>
          !element.isConnected ||
          (element.ariaDisabled !== 'true' &&
            (element.matches('dialog :enabled') || document.querySelector('.problem') !== null)),
      );
    await until('the form has its answer', async () => (await isSettled()) && (await isIdle()));

    const shown = page.locator('dialog:has(button:text-is("Done")):has(.secret)');
    if ((await shown.count()) > 0) {
      secrets.add(await shown.locator('.secret code').innerText());
      await shown.getByRole('button', { name: 'Done' }).click();
    }
    return button.evaluate((element) => ({
      isDone: !element.isConnected,
      hint: element.closest<HTMLElement>('footer, form, td')?.innerText ?? '',
    }));
  };
  return { press, secrets };
}

/** Returns a function that tells whether the page has handled the answers to all its requests, except reads. */
function watchChanges(page: Page): () => Promise<boolean> {
  const pending = new Set<Request>();
  page.on('request', (request) => request.method() !== 'GET' && pending.add(request));
  page.on('requestfinished', (request) => pending.delete(request));
  page.on('requestfailed', (request) => pending.delete(request));

  return async () => {
    if (pending.size > 0) return false;
    await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))');
    return pending.size === 0;
  };
}
