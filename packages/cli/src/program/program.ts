import { ownVersion } from '@idunn/kernel/helper';
import { Command, CommanderError, Option } from 'commander';
import { addCommand } from '../add/program.ts';
import { adoptCommand } from '../adopt/program.ts';
import { backupCommands } from '../backups/program.ts';
import { isBatchId } from '../batches/program.ts';
import { catalogueCommands } from '../catalogue/program.ts';
import { certificateCommands } from '../certificates/program.ts';
import { completionCommands } from '../completion/program.ts';
import { planCommand, restartCommand, takeoverCommand, upCommand, withdrawCommands } from '../deploy/program.ts';
import { domainCommands } from '../domains/program.ts';
import { downCommands } from '../down/program.ts';
import type { Environment } from '../edge/environment.ts';
import { editCommand } from '../edit/program.ts';
import { graphCommand } from '../graph/program.ts';
import { initCommands } from '../init/program.ts';
import { jobCommands } from '../jobs/program.ts';
import { authorizeCommand, keyCommands } from '../keys/program.ts';
import { ladderCommands } from '../ladder/program.ts';
import { logsCommand } from '../logs/program.ts';
import { machineCommands } from '../machines/program.ts';
import { mysqlCommands } from '../mysql/program.ts';
import { notifyCommands } from '../notify/program.ts';
import { offsiteCommands } from '../offsite/program.ts';
import { pageCommands } from '../page/program.ts';
import { postgresCommands } from '../postgres/program.ts';
import { previewCommands } from '../previews/program.ts';
import { regionCommands } from '../region/program.ts';
import { releaseCommands } from '../releases/program.ts';
import { accessCommands } from '../remote/program.ts';
import { rolloutCommands } from '../rollouts/program.ts';
import { maintenanceCommands } from '../routes/program.ts';
import { secretCommands } from '../secrets/program.ts';
import { setupCommand } from '../setup/program.ts';
import { stopCommands } from '../stops/program.ts';
import { upgradeCommands } from '../upgrade/program.ts';
import { envCommands } from '../variables/program.ts';
import { webhookCommand } from '../webhook/program.ts';
import { machineName, targetName, targetOrBatch, wholeNumber } from './arguments.ts';
import { groupHelp } from './help.ts';
import { orHere } from './here.ts';
import { allowInference, serviceForExec } from './infer.ts';
import { containerOption, type Finish, reason, verbose } from './options.ts';

/**
 * The command tree. A command's code is loaded when it runs, so that `--help` and completion stay quick. If `wanted`
 * is one of the most used commands, the tree ends after those, which saves a tenth of the start.
 */
export function program(environment: Environment, finish: Finish, wanted?: string): Command {
  const idunn = new Command('idunn')
    .description('Deploys your apps to your own server, and keeps their data safe.')
    .option('--fleet <directory>', 'the directory that holds fleet.toml')
    .option('--json', 'print JSON: one document, or one object per line')
    .option('--version', 'print the version')
    // Commander's own option needs the version at once, and a clone would then ask Git at every start.
    .on('option:version', () => {
      environment.out.write(`${ownVersion()}\n`);
      throw new CommanderError(0, 'commander.version', 'version');
    })
    .helpOption('-h, --help', 'print this help')
    .configureHelp({ showGlobalOptions: true })
    .showSuggestionAfterError()
    .exitOverride();

  initCommands(idunn, environment, finish);
  idunn
    .command('daemon')
    .description('run the daemon of the fleet')
    .option('--detach', 'start it in the background and return when it answers')
    .addOption(new Option('--systemd', 'be the main process of the unit that idunn setup writes').hideHelp())
    .action(async (_options, command: Command) => {
      const { daemon } = await import('../fleet/daemon.ts');
      finish(await daemon(environment, command.optsWithGlobals()));
    });
  upCommand(idunn, environment, finish);
  planCommand(idunn, environment, finish);
  releaseCommands(idunn, environment, finish);
  rolloutCommands(idunn, environment, finish);
  idunn
    .command('status')
    .description('show the health, commit and URL of each service, and any trouble')
    .argument('[service]', 'a service, or batch:ID', targetOrBatch)
    .option('-w, --watch', 'update the display on every change')
    .addOption(verbose)
    .action(async (target: string | undefined, { watch }: { watch?: boolean }, command: Command) => {
      if (isBatchId(target)) {
        const { aboutBatch } = await import('../batches/batch.ts');
        return finish(await aboutBatch(environment, watch ? 'watch' : 'show', target, command.optsWithGlobals()));
      }
      const { status } = await import('../status/status.ts');
      finish(await status(environment, target, command.optsWithGlobals()));
    });
  idunn
    .command('history')
    .description('show what happened, who did it, and how it ended')
    .argument('[subject]', 'a service or an operation’s id')
    .option('-n, --limit <entries>', 'show only the newest N lines', wholeNumber)
    .option('--machine <name>', 'in a region, ask this machine instead of the one that runs the service', machineName)
    .option('--full', 'show every entry, not one line for each thing that happened')
    .action(async (subject: string | undefined, _options, command: Command) => {
      const { history } = await import('../history/history.ts');
      finish(await history(environment, subject, command.optsWithGlobals()));
    });
  logsCommand(idunn, environment, finish);
  idunn
    .command('exec')
    .description('run a command or a shell in a service, with its data read-only, or in a Compose container')
    .argument('<service>', 'a service', targetName)
    .argument('[command...]', 'after --: the command; a shell without one. Before --: a container’s name')
    .addOption(
      containerOption('a Compose project’s container (default: the website’s); there a command may always write'),
    )
    .option('--with-lease', 'let it write the data, as the live version does; the next deployment or restart ends it')
    .addOption(reason)
    .action(async (target: string, words: string[], _options, command: Command) => {
      const { execute } = await import('../exec/exec.ts');
      const inferService = () => serviceForExec(environment, command);
      finish(await execute(environment, target, words, { ...command.optsWithGlobals(), inferService }));
    });
  idunn
    .command('inspect')
    .addOption(verbose)
    .description('show the details of a service, operation or release, and why a deployment failed')
    .addArgument(orHere('[id]', 'a service, batch:ID, or any id or commit that Idunn prints, whole or short'))
    .action(async (id: string, _options, command: Command) => {
      if (isBatchId(id)) {
        const { aboutBatch } = await import('../batches/batch.ts');
        return finish(await aboutBatch(environment, 'show', id, command.optsWithGlobals()));
      }
      const { inspect } = await import('../status/inspect.ts');
      finish(await inspect(environment, id, command.optsWithGlobals()));
    });
  idunn
    .command('verify')
    .description('verify the live release, from its files to the running process')
    .argument('<service>', 'a service', targetName)
    .option('--source', 'also check the tree and recipe against the repository’s commit')
    .option('--verbose', 'on a terminal, show each check with its hashes')
    .action(async (target: string, _options, command: Command) => {
      const { verify } = await import('../verify/verify.ts');
      finish(await verify(environment, target, command.optsWithGlobals()));
    });
  takeoverCommand(idunn, environment, finish);
  restartCommand(idunn, environment, finish);
  withdrawCommands(idunn, environment, finish);
  if (idunn.commands.some((command) => command.name() === wanted)) return allowInference(idunn);
  setupCommand(idunn, environment, finish);
  downCommands(idunn, environment, finish);
  for (const kind of ['freeze', 'hold'] as const) stopCommands(idunn, environment, finish, kind);
  idunn
    .command('incidents')
    .addOption(verbose)
    .description('list the open incidents')
    .argument('[service]', 'show only this service')
    .option('--all', 'include closed incidents')
    .action(async (target: string | undefined, _options, command: Command) => {
      const { incidents } = await import('../incidents/incidents.ts');
      finish(await incidents(environment, target, command.optsWithGlobals()));
    });
  idunn
    .command('doctor')
    .addOption(verbose)
    .description('check the server and its services for problems')
    .option('--disk', 'measure what uses the disks, and what can be freed')
    .addOption(
      new Option('--machine <name>', 'measure only this machine').argParser(machineName).implies({ disk: true }),
    )
    .action(async ({ disk }: { readonly disk?: boolean }, command: Command) => {
      const run = disk ? (await import('../doctor/disks.ts')).showDisks : (await import('../doctor/doctor.ts')).doctor;
      finish(await run(environment, command.optsWithGlobals()));
    });
  idunn
    .command('prune')
    .description('free disk space: delete Docker’s and Idunn’s build caches, and kept rehearsal copies')
    .option('--machine <name>', 'prune this machine instead of the daemon’s', machineName)
    .action(async (_options, command: Command) => {
      const { prune } = await import('../doctor/disks.ts');
      finish(await prune(environment, command.optsWithGlobals()));
    });
  notifyCommands(idunn, environment, finish);
  backupCommands(idunn, environment, finish);
  offsiteCommands(idunn, environment, finish);
  adoptCommand(idunn, environment, finish);
  upgradeCommands(idunn, environment, finish);
  regionCommands(idunn, environment, finish);
  machineCommands(idunn, environment, finish);
  authorizeCommand(idunn, environment, finish);
  certificateCommands(idunn, environment, finish);
  jobCommands(idunn, environment, finish);
  pageCommands(idunn, environment, finish);
  graphCommand(idunn, environment, finish);
  keyCommands(idunn, environment, finish);
  envCommands(idunn, environment, finish);
  domainCommands(idunn, environment, finish);
  previewCommands(idunn, environment, finish);
  maintenanceCommands(idunn, environment, finish);
  editCommand(idunn, environment, finish);
  webhookCommand(idunn, environment, finish);
  secretCommands(idunn, environment, finish);
  addCommand(idunn, environment, finish);
  catalogueCommands(idunn, environment, finish);
  postgresCommands(idunn, environment, finish);
  mysqlCommands(idunn, environment, finish);
  accessCommands(idunn, environment, finish);
  ladderCommands(idunn, environment, finish);
  completionCommands(idunn, environment, finish);
  groupHelp(idunn, environment);
  return allowInference(idunn);
}
