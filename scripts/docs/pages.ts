import { AREAS } from './api-areas.ts';
import { apiIndexPage, apiPage } from './api.ts';
import { cliIndexPage, cliPage, cliPath, COMMAND_GROUPS } from './cli.ts';
import { defaultSettingsFile } from './default-settings.ts';
import { errorsPage } from './errors.ts';
import { metricsPage } from './metrics.ts';
import { rolesPage } from './roles.ts';
import { settingsPage } from './settings.ts';

/** These folders hold only generated pages. */
export const GENERATED_FOLDERS = ['docs/reference/api/', 'docs/reference/cli/'] as const;

/** The text of every generated page and of the sample settings file, by its path in the repository. */
export async function generatedPages(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ['docs/reference/api.md', apiIndexPage()],
    ...AREAS.map((area) => [`docs/reference/api/${area.name}.md`, apiPage(area)] as const),
    ['docs/reference/cli.md', cliIndexPage()],
    ...COMMAND_GROUPS.map((group) => [`docs/reference/${cliPath(group)}`, cliPage(group)] as const),
    ['docs/reference/errors.md', errorsPage()],
    ['docs/reference/metrics.md', await metricsPage()],
    ['docs/reference/roles.md', rolesPage()],
    ['docs/reference/settings.md', settingsPage()],
    ['config/default.json', defaultSettingsFile()],
  ]);
}
