/** The command line needs them without loading the schema of the settings. */
export const FILTER_MODES = ['off', 'report', 'enforce'] as const;
