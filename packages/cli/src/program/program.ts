import { readFileSync } from 'node:fs';
import { Command, Option } from 'commander';
import { addCommand } from '../add/program.ts';
import { adoptCommand } from '../adopt/program.ts';
import { backupCommands } from '../backups/program.ts';
import { isBatchId, isSeveral, more, onlyForOne, parallel } from '../batches/program.ts';
import { certificateCommands } from '../certificates/program.ts';
import { artifactOption } from '../deploy/artifact-option.ts';
import { domainCommands } from '../domains/program.ts';
import { downCommands } from '../down/program.ts';
import type { Environment } from '../edge/environment.ts';
import { editCommand } from '../edit/program.ts';
import { graphCommand } from '../graph/program.ts';
import { firstUpOptions, imageOptions } from '../init/image-options.ts';
import { initCommands } from '../init/program.ts';
import { jobCommands } from '../jobs/program.ts';
import { authorizeCommand, keyCommands } from '../keys/program.ts';
import { ladderCommands } from '../ladder/program.ts';
import { machineCommands } from '../machines/program.ts';
import { mysqlCommands } from '../mysql/program.ts';
import { notifyCommands } from '../notify/program.ts';
import { offsiteCommands } from '../offsite/program.ts';
import { pageCommands } from '../page/program.ts';
import { postgresCommands } from '../postgres/program.ts';
import { previewCommands } from '../previews/program.ts';
import { projectOptions, SETTINGS } from '../project/options.ts';
import { regionCommands } from '../region/program.ts';
import { releaseCommands } from '../releases/program.ts';
import { accessCommands } from '../remote/program.ts';
import { rolloutCommands } from '../rollouts/program.ts';
import { maintenanceCommands } from '../routes/program.ts';
import { secretCommands } from '../secrets/program.ts';
import { setupCommand } from '../setup/program.ts';
import { upgradeCommands } from '../upgrade/program.ts';
import { envCommands } from '../variables/program.ts';
import { webhookCommand } from '../webhook/program.ts';
import {
  containerName,
  machineName,
  momentName,
  regularExpression,
  retainedName,
  standingName,
  subjectName,
  targetName,
  targetOrBatch,
  wholeNumber,
} from './arguments.ts';
import { groupHelp } from './help.ts';
import { orHere } from './here.ts';
import { allowInference, serviceForExec } from './infer.ts';
import { allowBreakingOption, type Finish, reason, verbose, withCommandOptions } from './options.ts';
import { meantByVerb } from './other-tools.ts';
import { noPreconditions } from './preconditions.ts';

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
const { version } = JSON.parse(manifest) as { readonly version: string };

/**
 * The command tree. A command's code is loaded when it runs, so that `--help` and completion stay quick. If `wanted`
 * is one of the most used commands, the tree ends after those, which saves a tenth of the start.
 */
export function program(environment: Environment, finish: Finish, wanted?: string): Command {
  const idunn = new Command('idunn')
    .description('Deploys your apps to your own server, and keeps their data safe.')
    .option('--fleet <directory>', 'the directory that holds fleet.toml')
    .option('--json', 'print JSON: one document, or one object per line')
    .version(version, '--version', 'print the version')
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
  const upCommand = withCommandOptions(
    idunn
      .command('up')
      .description('deploy: build, rehearse, migrate, start, switch')
      .argument('<service-or-profile>', 'a service, or profile:NAME; missing dependencies come first', subjectName)
      .addArgument(more)
      .option('--ref <ref>', 'a commit that the binding’s ref contains, or that ref itself')
      .addOption(artifactOption())
      .option('--no-cache', 'build anew, without earlier builds or caches')
      .addOption(new Option('--update-tools', 'take the newest patch of each language and tool').conflicts('at'))
      .addOption(new Option('--allow-root', 'from now on, a container’s root may be the machine’s').conflicts('at'))
      .addOption(allowBreakingOption().conflicts('at'))
      .addOption(
        new Option(
          '--new-state',
          'if data is gone or was recovered to an earlier time: accept what is there now',
        ).conflicts('at'),
      )
      .addOption(new Option('--without-undo', 'migrate although a failure could not be undone').conflicts('at'))
      .addOption(new Option('--watch', 'wait until the new version’s errors are judged').conflicts(['at', 'detach']))
      .option('--from <directory>', 'push and deploy the HEAD of this clone, or its branch, tag or commit of --ref')
      .addOption(parallel)
      .addOption(
        new Option(
          '--at <time>',
          'deploy today’s commits later: 02:00, "2027-01-31 23:30", or with an offset',
        ).conflicts('artifact'),
      )
      .option('--time-zone <zone>', 'the zone of --at, such as Europe/Oslo (default: this machine’s)')
      .addOption(verbose),
  ).action(async (first: string, others: string[], _options, command: Command) => {
    const { at, timeZone } = command.opts<{ at?: string; timeZone?: string }>();
    if (timeZone !== undefined && at === undefined) command.error('error: --time-zone needs --at');
    const subjects = [first, ...others];
    if (isSeveral(subjects) || at !== undefined) {
      onlyForOne(
        command,
        'artifact',
        'allowBreaking',
        'newState',
        'withoutUndo',
        'upgradeDatabase',
        'watch',
        'updateTools',
        'image',
        'allowRoot',
        ...SETTINGS,
      );
      const { batchCommand } = await import('../batches/batch.ts');
      return finish(await batchCommand(environment, 'up', subjects, command.optsWithGlobals()));
    }
    const { up } = await import('../deploy/up.ts');
    finish(await up(environment, first, command.optsWithGlobals()));
  });
  for (const option of [...projectOptions(), ...firstUpOptions()]) upCommand.addOption(option);
  imageOptions(upCommand, ['ref', 'from', 'artifact']);
  idunn
    .command('plan')
    .description('print what up or rollback would do and how it differs from what runs; change nothing')
    .argument('<service-or-profile>', 'a service; of several, or of profile:NAME, the order is printed', subjectName)
    .addArgument(more)
    .option('--ref <ref>', 'a commit that the binding’s ref contains, or that ref itself')
    .addOption(
      new Option('--from <directory>', 'plan a commit of this clone, as up does').conflicts(['rollback', 'to']),
    )
    .addOption(artifactOption().conflicts(['rollback', 'to']))
    .addOption(new Option('--rollback', 'preview a rollback instead').conflicts('ref'))
    .addOption(
      new Option('--to <build>', 'preview a rollback to this release').argParser(retainedName).conflicts('ref'),
    )
    .action(async (first: string, others: string[], _options, command: Command) => {
      const subjects = [first, ...others];
      if (isSeveral(subjects)) {
        onlyForOne(command, 'artifact', 'rollback', 'to');
        const { planBatch } = await import('../batches/batch.ts');
        return finish(await planBatch(environment, subjects, command.optsWithGlobals()));
      }
      const { plan } = await import('../deploy/plan.ts');
      finish(await plan(environment, first, command.optsWithGlobals()));
    });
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
  idunn
    .command('logs')
    .description('show the logs of a service’s most recent start')
    .argument('<service>', 'a service', targetName)
    .argument('[container]', 'show only this container of a Compose project', containerName)
    .option('-f, --follow', 'keep printing new lines')
    .option('-n, --lines <lines>', 'show only the last N lines (of a search: 1000)', wholeNumber)
    .option('--since <when>', 'show every start from then on: 30s, 10m, 2h, 7d, or a date and time', momentName)
    .addOption(new Option('--until <when>', 'show no line after then').argParser(momentName).conflicts('follow'))
    .option('--search <text>', 'find a text, in any case, in every kept start; with --access, in the paths')
    .addOption(new Option('--status <code>', 'show the requests answered with 404, 5xx…').implies({ access: true }))
    .addOption(
      new Option('--grep <pattern>', 'show only lines that match a regular expression')
        .argParser(regularExpression)
        .conflicts(['search', 'until', 'status']),
    )
    .option(
      '--process <name>',
      'show one process or job (the service is main), or a failed step: build or rehearsal',
      containerName,
    )
    .addOption(containerOption('the same as [container]').conflicts(['process', 'access']))
    .option('--replica <number>', 'show only one replica', wholeNumber)
    .option('--previous', 'show the start before the most recent, such as one that crashed')
    .option('--machine <name>', 'in a region, ask this machine instead of the one that runs the service', machineName)
    .option('--raw', 'keep colours and other control characters')
    .addOption(
      new Option('--access', 'show the requests of its route instead').conflicts(['process', 'replica', 'previous']),
    )
    .action(async (target: string, named: string | undefined, { access, container }: LogFlags, command: Command) => {
      // As in `idunn logs tail shop`. The error then says what to type.
      if (named !== undefined && (access || meantByVerb(command)))
        command.error("error: too many arguments for 'logs'.");
      if (access === true) {
        const { accessLog } = await import('../logs/access-log.ts');
        return finish(await accessLog(environment, target, command.optsWithGlobals()));
      }
      const { logs } = await import('../logs/logs.ts');
      const process = named ?? container;
      finish(await logs(environment, target, { ...command.optsWithGlobals(), ...(process && { process }) }));
    });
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
  withCommandOptions(
    idunn
      .command('takeover')
      .description('take a service’s data over from another owner or an unrecorded process')
      .argument('<service>', 'a service', targetName)
      .option('--confirm <name>', 'the owner (FLEET/TARGET) to replace, or the process (act-…) to stop', standingName),
  ).action(async (target: string, _options, command: Command) => {
    const { takeover } = await import('../deploy/takeover.ts');
    finish(await takeover(environment, target, command.optsWithGlobals()));
  });
  withCommandOptions(
    idunn
      .command('restart')
      .description('start a new process of the live version and switch to it')
      .argument('<service-or-profile>', 'a service, or profile:NAME; dependencies go first', subjectName)
      .addArgument(more)
      .addOption(parallel)
      .addOption(verbose),
  ).action(async (first: string, others: string[], _options, command: Command) => {
    const subjects = [first, ...others];
    if (isSeveral(subjects)) {
      const { batchCommand } = await import('../batches/batch.ts');
      return finish(await batchCommand(environment, 'restart', subjects, command.optsWithGlobals()));
    }
    const { restart } = await import('../deploy/restart.ts');
    finish(await restart(environment, first, command.optsWithGlobals()));
  });
  for (const [kind, what] of [
    ['cancel', 'cancel a deployment while the old version is still live, or a batch'],
    ['expire', 'stop waiting for a deployment’s start or switch, as if its time were up'],
  ] as const) {
    withCommandOptions(
      idunn
        .command(kind)
        .description(what)
        .addArgument(orHere('[operation]', 'its id, as idunn status shows it, or its service')),
    ).action(async (transaction: string, _options, command: Command) => {
      if (kind === 'cancel' && isBatchId(transaction)) {
        noPreconditions(command, 'a batch');
        const { aboutBatch } = await import('../batches/batch.ts');
        return finish(await aboutBatch(environment, kind, transaction, command.optsWithGlobals()));
      }
      const { withdraw } = await import('../deploy/restart.ts');
      finish(await withdraw(environment, kind, transaction, command.optsWithGlobals()));
    });
  }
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
    .action(async (_options, command: Command) => {
      const { doctor } = await import('../doctor/doctor.ts');
      finish(await doctor(environment, command.optsWithGlobals()));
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
  postgresCommands(idunn, environment, finish);
  mysqlCommands(idunn, environment, finish);
  accessCommands(idunn, environment, finish);
  ladderCommands(idunn, environment, finish);
  completionCommands(idunn, environment, finish);
  groupHelp(idunn, environment);
  return allowInference(idunn);
}

const STOPPED = { freeze: 'deployments', hold: 'restarts' } as const;

function stopCommands(idunn: Command, environment: Environment, finish: Finish, kind: 'freeze' | 'hold'): void {
  const stop = idunn.command(kind).description(`suspend or resume ${STOPPED[kind]}`);
  for (const [verb, what] of [
    ['engage', `stop ${STOPPED[kind]} before their next irreversible step`],
    ['clear', `resume ${STOPPED[kind]}, or replace an unreadable record`],
    ['status', 'show who suspended them, why and when'],
  ] as const) {
    const command = stop
      .command(verb)
      .description(what)
      .addArgument(orHere('[service]', 'a service; use --fleet instead for all services').argParser(targetName))
      .addOption(new Option('--whole-fleet').hideHelp())
      .option('--store <file>', 'use this record file directly, without a fleet or a daemon')
      .option('--target-id <id>', 'with --store: the record’s service', targetName)
      .option('--owner-user <login>', 'with --store: who owns the record, if not you')
      .action(async (target: string | undefined, _options, self: Command) => {
        const { changeStop } = await import('../stops/stop.ts');
        finish(await changeStop(environment, kind, verb, target, self.optsWithGlobals()));
      });
    if (verb === 'engage') command.requiredOption('--reason <text>', 'the reason, shown to anyone who is blocked');
    if (verb === 'clear') command.option('--reason <text>', 'the reason to record');
  }
}

function completionCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('completion')
    .description('print the completion script of a shell')
    .addArgument(idunn.createArgument('<shell>', 'bash, zsh or fish').choices(['bash', 'zsh', 'fish']))
    .action(async (shell: string) => {
      const { completion } = await import('../completion/completion.ts');
      finish(completion(environment, idunn, shell as 'bash' | 'zsh' | 'fish'));
    });
  idunn
    .command('__targets', { hidden: true })
    .description('the services of the fleet, one a line, for completion scripts')
    .action(async (_options, command: Command) => {
      const { listTargets } = await import('../completion/completion.ts');
      finish(await listTargets(environment, command.optsWithGlobals(), false));
    });
  idunn
    .command('__subjects', { hidden: true })
    .description('the profiles and services of the fleet, one a line, for completion scripts')
    .action(async (_options, command: Command) => {
      const { listTargets } = await import('../completion/completion.ts');
      finish(await listTargets(environment, command.optsWithGlobals(), true));
    });
}

type LogFlags = { readonly access?: boolean; readonly container?: string };

const containerOption = (text: string): Option => new Option('--container <name>', text).argParser(containerName);
