import { entries, systemRetryable, userFinal } from './entry.ts';

export const postgresErrors = entries({
  'postgres-not-used': userFinal({
    reason: 'The service has no PostgreSQL store, or no MySQL store for a dump of MySQL.',
    remedy: 'Run idunn init --postgres in its repository, which shows the lines that the recipe and the binding need.',
  }),
  'postgres-not-set-up': userFinal({
    reason: 'The setup found no server to use, or could not create Idunn’s role there.',
    remedy:
      'Install and start PostgreSQL on the service’s machine, or store a hosted server’s URL with idunn secret set.',
  }),
  'postgres-unfit': userFinal({
    reason: 'Idunn cannot manage a database with this PostgreSQL URL.',
    remedy:
      'Store the URL of a primary server of version 14 or newer with idunn secret set. Its role needs CREATEROLE ' +
      'and CREATEDB. For a server on this machine, idunn postgres setup SERVICE does that.',
  }),
  'postgres-login-unfit': userFinal({
    reason: 'A new role cannot log in as itself at the address that the program would use.',
    remedy:
      'Let every role log in with a password in pg_hba.conf. A pooler must look roles up (auth_query in PgBouncer) ' +
      'and must not connect as a fixed user.',
  }),
  'postgres-programs-missing': userFinal({
    reason: 'The machine lacks the programs of the server’s major version, or an extension that the database uses.',
    remedy: 'Install the PostgreSQL package that the message names.',
  }),
  'postgres-writers-differ': systemRetryable({
    reason: 'The processes that can write to the database are not the ones that Idunn has started and allowed.',
    remedy: 'Idunn locks out those that do not serve. If one that serves cannot log in, run idunn restart.',
  }),
  'postgres-copy-failed': userFinal({
    reason: 'The database could not be copied to a temporary server for a rehearsal. The live database is unchanged.',
    remedy: 'Remove the cause that the message names, such as a full disk or another role’s table, and deploy again.',
  }),
  'postgres-busy': userFinal({
    reason: 'A long transaction that Idunn may not end could block a migration and its undo. Nothing was changed.',
    remedy: 'Let that transaction end, and deploy again.',
  }),
  'postgres-empty': userFinal({
    reason: 'The service has served without a PostgreSQL or MySQL store, and would now start on an empty database.',
    remedy: 'Bring its data with idunn restore, or start empty with idunn up SERVICE --new-state.',
  }),
  'postgres-unavailable': systemRetryable({
    reason: 'The PostgreSQL server cannot be reached, or a statement failed there.',
    remedy: 'Check that the server runs and that this machine reaches it. The server’s log may say more.',
  }),
});
