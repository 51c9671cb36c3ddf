import { missingPgBouncer } from '../../support/programs/pgbouncer.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { missingTools } from '../../support/programs/tools.ts';
import { flawedForms, shortForm, type ShortForm, TOOLS } from './forms.ts';

const form: ShortForm = {
  database: 'postgres',
  skip:
    missingTools(TOOLS) ||
    missingPostgres() ||
    missingPgBouncer() ||
    (process.getuid?.() !== 0 && 'needs root, to run PostgreSQL as another user'),
};
shortForm(form);
flawedForms(form, {
  'no-claims': ['none', /disagree on whether a change/], // the database judges the claims, too
  'no-fence': ['late', /the late attempt took effect/],
  'no-write': ['none', /lost: [1-9]/],
});
