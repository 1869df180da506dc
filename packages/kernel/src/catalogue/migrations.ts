import { entries } from './entry.ts';

export const migrationsErrors = entries({
  'migration-missing': {
    reason: 'The build does not accept the schema of the state, and no migration leads on from it.',
    remedy: 'Add a [[migration]] from that schema to the recipe, or add the schema to state.accepts.',
    blame: 'user',
    retry: 'final',
  },
  'migration-not-permitted': {
    reason: 'The state needs a migration that the binding does not permit.',
    remedy: 'Set transition = "migrate" in [state] of the binding, and irreversible_cut = "permit" if it is needed.',
    blame: 'user',
    retry: 'final',
  },
  'migration-unsupported': {
    reason: 'Idunn cannot carry out this migration in one deployment.',
    remedy: 'Deploy the change in steps, as the message says.',
    blame: 'user',
    retry: 'final',
  },
  'migration-failed': {
    reason: 'The migration failed or was interrupted after the fence.',
    remedy: 'Mend the migration, commit it, and run idunn up again.',
    blame: 'user',
    retry: 'final',
  },
  'migration-unfinished': {
    reason: 'An earlier migration has left the state in a form that this build cannot open.',
    remedy: 'Run idunn restore with the backup that idunn incidents names, or idunn up with a mended build.',
    blame: 'user',
    retry: 'final',
  },
});
