import type { RehearsalPass } from '@idunn/authority';

type Findings = Exclude<RehearsalPass, 'passed'>;

/** How many breaking changes of a schema a question names. */
const NAMED_BREAKS = 5;

/** Notes that the start has changed a schema. `breaks` are the changes on which the old version cannot run. */
export const withMigrationAtStart = (pass: Findings, breaks: readonly string[]): Findings => ({
  ...pass,
  migratesAtStart: true,
  ...(breaks.length > 0 && { breaksOld: breaks.slice(0, NAMED_BREAKS) }),
});
