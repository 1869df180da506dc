// Declares the commands that deploy a service, with their options and help.

import { type Command, Option } from 'commander';
import { isBatchId, isSeveral, more, onlyForOne, parallel } from '../batches/program.ts';
import { appOption } from '../catalogue/program.ts';
import type { Environment } from '../edge/environment.ts';
import { firstUpOptions, imageOptions } from '../init/image-options.ts';
import { linkOptions } from '../links/options.ts';
import { retainedName, splitPercent, standingName, subjectName, targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { accept, allowBreakingOption, type Finish, verbose, withCommandOptions } from '../program/options.ts';
import { noPreconditions } from '../program/preconditions.ts';
import { projectOptions, SETTINGS } from '../project/options.ts';
import { artifactOption } from './artifact-option.ts';

/** The options that choose or build a version, which one that waits has behind it. */
const OF_NEW_VERSION = ['look', 'at', 'from', 'artifact', 'image', 'cache', 'updateTools', 'newState'];

export function upCommand(idunn: Command, environment: Environment, finish: Finish): void {
  const declared = withCommandOptions(
    idunn
      .command('up')
      .description('deploy: build, rehearse, migrate, start, switch')
      .argument('<service-or-profile>', 'a service, or profile:NAME; missing dependencies come first', subjectName)
      .addArgument(more)
      .option('--ref <ref>', 'a commit that the binding’s ref contains, or that ref itself')
      .addOption(appOption())
      .addOption(artifactOption())
      .option('--no-cache', 'build anew, without earlier builds or caches')
      .addOption(new Option('--update-tools', 'take the newest patch of each language and tool').conflicts('at'))
      .addOption(new Option('--allow-root', 'from now on, a container’s root may be the machine’s').conflicts('at'))
      .addOption(allowBreakingOption().conflicts('at'))
      .addOption(accept)
      .addOption(
        new Option(
          '--new-state',
          'if data is gone or was recovered to an earlier time: accept what is there now',
        ).conflicts('at'),
      )
      .addOption(
        new Option(
          '--without-undo',
          'deploy although a failure could not be undone, as when a snapshot has no room',
        ).conflicts('at'),
      )
      .addOption(
        new Option('--deploy-anyway', 'go on this time, whatever the rehearsal finds but lost data').conflicts('at'),
      )
      .addOption(
        new Option('--look', 'try the new version in a browser, on a copy of the data, before it goes live').conflicts([
          'at',
          'newState',
        ]),
      )
      .addOption(new Option('--go-live', 'deploy the version that waits for a look').conflicts(OF_NEW_VERSION))
      .addOption(
        new Option('--discard', 'give up the version that waits for a look').conflicts([...OF_NEW_VERSION, 'goLive']),
      )
      .addOption(
        new Option('--split <percent>', 'give the new version this share of the visitors, beside the live one')
          .argParser(splitPercent)
          .conflicts(['at', 'watch', 'newState', 'discard']),
      )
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
        'accept',
        'allowBreaking',
        'newState',
        'withoutUndo',
        'upgradeDatabase',
        'deployAnyway',
        'look',
        'goLive',
        'discard',
        'split',
        'watch',
        'updateTools',
        'image',
        'app',
        'allowRoot',
        'link',
        'unlink',
        ...SETTINGS,
      );
      const { batchCommand } = await import('../batches/batch.ts');
      return finish(await batchCommand(environment, 'up', subjects, command.optsWithGlobals()));
    }
    const { up } = await import('./up.ts');
    finish(await up(environment, first, command.optsWithGlobals()));
  });
  for (const option of [...linkOptions(), ...projectOptions(), ...firstUpOptions()]) declared.addOption(option);
  imageOptions(declared, ['ref', 'from', 'artifact']);
}

export function planCommand(idunn: Command, environment: Environment, finish: Finish): void {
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
      const { plan } = await import('./plan.ts');
      finish(await plan(environment, first, command.optsWithGlobals()));
    });
}

export function takeoverCommand(idunn: Command, environment: Environment, finish: Finish): void {
  withCommandOptions(
    idunn
      .command('takeover')
      .description('take a service’s data over from another owner or an unrecorded process')
      .argument('<service>', 'a service', targetName)
      .option('--confirm <name>', 'the owner (FLEET/TARGET) to replace, or the process (act-…) to stop', standingName),
  ).action(async (target: string, _options, command: Command) => {
    const { takeover } = await import('./takeover.ts');
    finish(await takeover(environment, target, command.optsWithGlobals()));
  });
}

export function restartCommand(idunn: Command, environment: Environment, finish: Finish): void {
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
    const { restart } = await import('./restart.ts');
    finish(await restart(environment, first, command.optsWithGlobals()));
  });
}

export function withdrawCommands(idunn: Command, environment: Environment, finish: Finish): void {
  for (const [kind, what] of [
    ['cancel', 'cancel a deployment while the old version is still live, a first deployment, or a batch'],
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
      const { withdraw } = await import('./restart.ts');
      finish(await withdraw(environment, kind, transaction, command.optsWithGlobals()));
    });
  }
}
