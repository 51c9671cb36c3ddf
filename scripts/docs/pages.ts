import { AREAS } from './api-areas.ts';
import { apiIndexPage, apiPage } from './api.ts';
import { cliPage } from './cli.ts';
import { errorsPage } from './errors.ts';
import { metricsPage } from './metrics.ts';
import { rolesPage } from './roles.ts';
import { settingsPage } from './settings.ts';

/** Holds generated pages only. */
export const API_FOLDER = 'docs/reference/api/';

/** The text of every generated page, by its path in the repository. */
export async function generatedPages(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ['docs/reference/api.md', apiIndexPage()],
    ...AREAS.map((area) => [`${API_FOLDER}${area.name}.md`, apiPage(area)] as const),
    ['docs/reference/cli.md', cliPage()],
    ['docs/reference/errors.md', errorsPage()],
    ['docs/reference/metrics.md', await metricsPage()],
    ['docs/reference/roles.md', rolesPage()],
    ['docs/reference/settings.md', settingsPage()],
  ]);
}
