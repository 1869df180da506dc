import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { portNumber, targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';

const SETUP_EXAMPLES = `
It creates a user for Idunn, and stores its URL as a secret.
A second run only checks it. idunn up then creates the service's database.

Examples:
  idunn mysql setup shop
  idunn mysql setup shop --sql | mysql -u root -p
  idunn secret set shop mysql     for a hosted server, in place of setup`;

const SHELL_EXAMPLES = `
Examples:
  idunn mysql shell shop
  idunn mysql shell shop -c 'SELECT * FROM orders' > orders.tsv
  idunn mysql shell shop --with-lease < mend.sql
  idunn mysql shell shop --dump > shop.sql`;

export function mysqlCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const mysql = idunn.command('mysql').description('prepare a MySQL or MariaDB server, or open a service’s database');
  mysql
    .command('setup')
    .description('let Idunn create a service’s database on this machine’s MySQL or MariaDB server')
    .argument('<service>', 'a service', targetName)
    .option('--socket <file>', 'the server’s socket, if it is not the usual one')
    .addOption(new Option('--sql', 'store the URL, and print the SQL for you to run').conflicts('socket'))
    .option('--port <port>', 'with --sql: the server’s port (default: 3306)', portNumber)
    .option('--replace', 'replace a stored URL')
    .addOption(reason)
    .addHelpText('after', SETUP_EXAMPLES)
    .action(async (target: string, _options, command: Command) => {
      const { setUpServer } = await import('../postgres/admin-login.ts');
      finish(await setUpServer('mysql', environment, target, command.optsWithGlobals()));
    });
  mysql
    .command('shell')
    .description('run the server’s client on a service’s database, read-only by default')
    .argument('<service>', 'a service', targetName)
    .argument('[arguments...]', 'after --: further options of the client')
    .option('-c, --command <sql>', 'run this and exit')
    .option('--with-lease', 'let it write; the next deployment or restart ends it')
    .addOption(new Option('--dump', 'in a Compose project: print a dump of the database').conflicts('command'))
    .option('--container <name>', 'in a Compose project: the database’s container, if there are several')
    .addOption(reason)
    .addHelpText('after', SHELL_EXAMPLES)
    .action(async (target: string, words: string[], options: { command?: string }, command: Command) => {
      const { execute } = await import('../exec/exec.ts');
      const all = [...(options.command === undefined ? [] : ['-e', options.command]), ...words];
      finish(await execute(environment, target, all, { ...command.optsWithGlobals(), shell: 'mysql' }));
    });
}
