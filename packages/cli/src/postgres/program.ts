import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { collect, portNumber, targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';

const SETUP_EXAMPLES = `
It creates a role and a database for Idunn, and stores their URL as a secret.
A second run only checks them. idunn up then creates the service's database.

Examples:
  idunn postgres setup shop
  idunn postgres setup shop --sql | ssh MACHINE sudo -u postgres psql
  idunn secret set shop postgres     for a hosted server, in place of setup`;

const SHELL_EXAMPLES = `
Examples:
  idunn postgres shell shop
  idunn postgres shell shop -c 'TABLE orders' -- --csv > orders.csv
  idunn postgres shell shop --with-lease < mend.sql
  idunn postgres shell shop --dump > shop.sql`;

export function postgresCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const postgres = idunn.command('postgres').description('prepare a PostgreSQL server, or open a service’s database');
  postgres
    .command('setup')
    .description('let Idunn create a service’s database on this machine’s PostgreSQL server')
    .argument('<service>', 'a service', targetName)
    .option('--port <port>', 'the server’s port, if there are several (default with --sql: 5432)', portNumber)
    .option('--socket-directory <directory>', 'where the server has its socket (default: /run/postgresql)')
    .addOption(new Option('--sql', 'store the URL, and print the SQL for you to run').conflicts('socketDirectory'))
    .option('--replace', 'replace a stored URL, and the password of an existing role')
    .addOption(reason)
    .addHelpText('after', SETUP_EXAMPLES)
    .action(async (target: string, _options, command: Command) => {
      const { setUpServer } = await import('./admin-login.ts');
      finish(await setUpServer('postgres', environment, target, command.optsWithGlobals()));
    });
  postgres
    .command('shell')
    .description('run psql on a service’s database, read-only by default')
    .argument('<service>', 'a service', targetName)
    .argument('[arguments...]', 'after --: further options of psql')
    .option('-c, --command <sql>', 'run this and exit; may be repeated', collect)
    .option('--with-lease', 'let it write; the next deployment or restart ends it')
    .addOption(new Option('--dump', 'in a Compose project: print a dump of the database').conflicts('command'))
    .option('--container <name>', 'in a Compose project: the database’s container, if there are several')
    .addOption(reason)
    .addHelpText('after', SHELL_EXAMPLES)
    .action(async (target: string, words: string[], options: { command?: string[] }, command: Command) => {
      const { execute } = await import('../exec/exec.ts');
      const all = [...(options.command ?? []).flatMap((sql) => ['-c', sql]), ...words];
      finish(await execute(environment, target, all, { ...command.optsWithGlobals(), shell: 'psql' }));
    });
}
