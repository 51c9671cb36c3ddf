import { flawedForms } from './forms.ts';

flawedForms('postgres', {
  'no-claims': ['none', /disagree on whether a change/], // the database judges the claims, too
  'no-fence': ['late', /the late attempt took effect/],
  'no-write': ['none', /lost: [1-9]/],
});
