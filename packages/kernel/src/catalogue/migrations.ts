import { entries, USER_FINAL } from './entry.ts';

export const migrationsErrors = entries({
  'migration-missing': {
    reason: 'The build does not accept the schema of the state, and no migration leads on from it.',
    remedy: 'Add a [[migration]] from that schema to the recipe, or add the schema to state.accepts.',
    ...USER_FINAL,
  },
  'migration-not-permitted': {
    reason: 'The state needs a migration that the binding does not permit.',
    remedy: 'Set transition = "migrate" in [state] of the binding, and irreversible_cut = "permit" if it is needed.',
    ...USER_FINAL,
  },
  'migration-unsupported': {
    reason: 'Idunn cannot carry out this migration in one deployment.',
    remedy: 'Deploy the change in steps, as the message says.',
    ...USER_FINAL,
  },
  'migration-failed': {
    reason: 'The migration failed or was interrupted after the fence.',
    remedy: 'Mend the migration, commit it, and run idunn up again.',
    ...USER_FINAL,
  },
  'migration-unfinished': {
    reason: 'An earlier migration has left the state in a form that this build cannot open.',
    remedy: 'Run idunn restore with the backup that idunn incidents names, or idunn up with a mended build.',
    ...USER_FINAL,
  },
});
