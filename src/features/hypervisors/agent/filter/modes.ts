/** The modes of the port filter. They have their own file so that the command line need not load the schema of the settings. */
export const FILTER_MODES = ['off', 'report', 'enforce'] as const;
