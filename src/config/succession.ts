import type { Config } from './config.ts';

/** The file in which a machine records whether a recovered service has replaced its own; see server/succession/file.ts. */
export const SUCCESSION_FILE = 'succession.json';

/** The folder that holds {@link SUCCESSION_FILE}. */
export function successionFolder({ member, data }: Config): string {
  return member?.file.data_dir ?? data;
}
