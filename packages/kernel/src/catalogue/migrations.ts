import { entries, userFinal } from './entry.ts';

export const migrationsErrors = entries({
  'migration-missing': userFinal({
    reason: 'The build does not accept the schema of the state, and no migration leads on from it.',
    remedy: 'Add a [[migration]] from that schema to the recipe, or add the schema to state.accepts.',
  }),
  'migration-not-permitted': userFinal({
    reason: 'The state needs a migration that the binding does not permit.',
    remedy: 'Set transition = "migrate" in [state] of the binding, and irreversible_cut = "permit" if it is needed.',
  }),
  'migration-unsupported': userFinal({
    reason: 'Idunn cannot carry out this migration in one deployment.',
    remedy: 'Deploy the change in steps, as the message says.',
  }),
  'migration-failed': userFinal({
    reason: 'The migration failed or was interrupted after the old version had stopped writing.',
    remedy: 'Fix the migration, commit it, and run idunn up again.',
  }),
  'migration-unfinished': userFinal({
    reason: 'An earlier migration has left the state in a form that this build cannot open.',
    remedy: 'Run idunn restore with the backup that idunn incidents names, or idunn up with a corrected build.',
  }),
});
