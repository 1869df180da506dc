import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { portNumber, replicaCountOrNone, slotName, targetName, wholeNumberTo } from '../program/arguments.ts';
import { OR_HERE, targetHere } from '../program/here.ts';
import { accept } from '../program/options.ts';
import { givenOptions } from '../remote/program.ts';
import { usesLadderFile } from './has-files.ts';

type Finish = (code: number) => void;

const workload = () => new Option('--workload <name>', 'KIND/NAME, or a fleet’s service').makeOptionMandatory();
const deadline = () =>
  new Option('--deadline <seconds>', 'time limit for each step').argParser(wholeNumberTo(86_400)).default(600);
const allowSkip = () => new Option('--allow-skip', 'allow skipping environments, and list those skipped');
const scratch = () => new Option('--scratch <directory>', 'directory for the temporary copy (default: the system’s)');

const FILES = `
The ladder file is --ladder, else IDUNN_LADDER, else ladder.yaml here; the places file is --places, else places.yaml
beside it. A guarded slot asks for two keys: --allow-guarded, and IDUNN_ALLOW_GUARDED=1 in the environment.
A staging of idunn ladder add needs no file: show, promote and copy work on it.`;

/**
 * Options for every command that reads the two files. Commands that change something also get `--dry-run` and
 * `--allow-guarded`.
 */
const reading = (command: Command): Command =>
  command
    .option('--ladder <file>', 'the ladder file')
    .option('--places <file>', 'the places file: each environment’s platform and data location')
    .addHelpText('after', FILES);
const changing = (command: Command): Command =>
  reading(command)
    .option('--dry-run', 'print the plan and change nothing')
    .option('--allow-guarded', 'allow changes to a protected environment (also needs IDUNN_ALLOW_GUARDED=1)');

/** Options for the commands that also work on a staging of `ladder add`. */
const staged = (command: Command): Command =>
  command.option('--service <name>', `production’s service ${OR_HERE}`, targetName).option('--yes', 'do not ask');

const serviceOf = async (environment: Environment, command: Command): Promise<string> =>
  command.getOptionValue('service') ?? targetHere(environment, command, '.', '--service ');

async function moveInStaging(environment: Environment, command: Command, action: 'promote' | 'copy'): Promise<number> {
  const { promoteOrCopy } = await import('./staging/move.ts');
  const [from = '', to = ''] = command.args;
  const service = await serviceOf(environment, command);
  return promoteOrCopy(environment, { action, service, from, to }, command.optsWithGlobals());
}

async function look(environment: Environment, command: Command, name: 'check' | 'show' | 'graph'): Promise<number> {
  if (!usesLadderFile(environment, givenOptions(command))) {
    const { listStagings } = await import('./staging/list.ts');
    const listed = await listStagings(environment, command.optsWithGlobals());
    if (listed !== null) return listed;
  }
  return (await import('./read.ts'))[name](environment, command.optsWithGlobals());
}

/** `idunn ladder …` and `idunn bundle …`. A command's code is loaded when it runs. */
export function ladderCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const ladder = idunn.command('ladder').description('manage environments: promote code up, copy data down');
  addCommand(ladder, environment, finish);
  lookingCommands(ladder, environment, finish);
  movingCommands(ladder, environment, finish);
  generationCommands(ladder, environment, finish);
  bundleCommands(idunn, environment, finish);
}

function addCommand(ladder: Command, environment: Environment, finish: Finish): void {
  staged(ladder.command('add'))
    .description('add a staging environment, with its own data, servers and secrets, and deploy it')
    .argument('<name>', 'the environment, such as staging; it runs as SERVICE-NAME', slotName)
    .option('--on <server>', 'USER@SERVER, or a machine of the fleet (default: production’s)')
    .option('--domain <name>', 'its domain, with HTTPS')
    .option('--promotes-to <name>', 'the environment that gets its builds (default: production)', slotName)
    .addOption(accept)
    .option('--guard', 'guard production again, after guard_production = false')
    .option('--agree-to-terms', 'accept the terms of Let’s Encrypt, for the fleet’s first domain')
    .action(async (name: string, _options, command: Command) => {
      const { addStaging } = await import('./staging/add.ts');
      finish(await addStaging(environment, await serviceOf(environment, command), name, command.optsWithGlobals()));
    });
}

function lookingCommands(ladder: Command, environment: Environment, finish: Finish): void {
  reading(ladder.command('check'))
    .description('check the ladder and places files, and report every error')
    .action(async (_options, command: Command) => finish(await look(environment, command, 'check')));
  reading(ladder.command('show'))
    .description('list the environments and their settings')
    .action(async (_options, command: Command) => finish(await look(environment, command, 'show')));
  reading(ladder.command('graph'))
    .description('print the ladder, lowest environment first; use --json for a viewer')
    .option('--observe', 'also show the apps running in each environment')
    .option('--trusted-only', 'refuse files that another user can change, and write nothing')
    .action(async (_options, command: Command) => finish(await look(environment, command, 'graph')));
  reading(ladder.command('compare'))
    .description('compare two environments: apps, charts, and the data that a copy would lose')
    .argument('<from>', 'the environment whose data would be copied', slotName)
    .argument('<to>', 'the environment that would get it', slotName)
    .action(async (from: string, to: string, _options, command: Command) => {
      const { compare } = await import('./compare.ts');
      finish(await compare(environment, from, to, command.optsWithGlobals()));
    });
  reading(ladder.command('generations'))
    .description('list the generations of an environment, newest first')
    .argument('<slot>', 'an environment', slotName)
    .action(async (slot: string, _options, command: Command) => {
      const { generations } = await import('./read.ts');
      finish(await generations(environment, slot, command.optsWithGlobals()));
    });
}

function movingCommands(ladder: Command, environment: Environment, finish: Finish): void {
  staged(changing(ladder.command('promote')))
    .description('deploy the release of one environment to the next environment up')
    .argument('<from>', 'the lower environment', slotName)
    .argument('<to>', 'the environment that changes', slotName)
    .addOption(workload().makeOptionMandatory(false))
    .option('--release <release>', 'deploy this release instead of the lower environment’s')
    .addOption(allowSkip())
    .addOption(deadline())
    .action(async (from: string, to: string, _options, command: Command) => {
      const given = givenOptions(command);
      if (!usesLadderFile(environment, given)) return finish(await moveInStaging(environment, command, 'promote'));
      if (!given.includes('workload')) command.error("error: required option '--workload <name>' not specified");
      const { promote } = await import('./code.ts');
      finish(await promote(environment, from, to, command.optsWithGlobals()));
    });
  changing(ladder.command('rollout'))
    .description('deploy a release to one app of an environment, and roll back on failure')
    .argument('<slot>', 'the environment that changes', slotName)
    .addOption(workload())
    .requiredOption('--release <release>', 'an image, or a build')
    .addOption(deadline())
    .action(async (slot: string, _options, command: Command) => {
      const { rolloutTo } = await import('./code.ts');
      finish(await rolloutTo(environment, slot, command.optsWithGlobals()));
    });
  changing(ladder.command('scale'))
    .description('set the number of replicas of one app of an environment, and wait until they are ready')
    .argument('<slot>', 'the environment that changes', slotName)
    .argument('<replicas>', 'how many; 0 only in Kubernetes', replicaCountOrNone)
    .addOption(workload())
    .option('--namespace <namespace>', 'one of its generations')
    .addOption(deadline())
    .action(async (slot: string, replicas: number, _options, command: Command) => {
      const { scale } = await import('./scale.ts');
      finish(await scale(environment, slot, replicas, command.optsWithGlobals()));
    });
  staged(changing(ladder.command('copy')))
    .description('copy data to a lower environment, and neutralise it so that it cannot affect outside systems')
    .argument('<from>', 'the environment whose data is copied', slotName)
    .argument('<to>', 'the environment whose data is replaced', slotName)
    .addOption(allowSkip())
    .option('--confirm <slot>', 'confirm that this environment’s newer data may be lost', slotName)
    .addOption(accept)
    .addOption(scratch())
    .action(async (from: string, to: string, _options, command: Command) => {
      if (!usesLadderFile(environment, givenOptions(command)))
        return finish(await moveInStaging(environment, command, 'copy'));
      const { copy } = await import('./copy.ts');
      finish(await copy(environment, from, to, command.optsWithGlobals()));
    });
}

function generationCommands(ladder: Command, environment: Environment, finish: Finish): void {
  const routed = (command: Command): Command =>
    changing(command)
      .requiredOption('--host <host>', 'the host name to switch')
      .requiredOption('--service <name>', 'the service to route the host to')
      .addOption(new Option('--port <port>', 'its port').argParser(portNumber).makeOptionMandatory())
      .option('--tls <certificate>', 'the name of the host’s certificate')
      .addOption(deadline());
  routed(ladder.command('raise'))
    .description('create a new generation of an environment, then switch the host to it')
    .argument('<slot>', 'the environment', slotName)
    .requiredOption('--manifests <directory>', 'a file PHASE.yaml for each phase')
    .action(async (slot: string, _options, command: Command) => {
      const { raise } = await import('./generation.ts');
      finish(await raise(environment, slot, command.optsWithGlobals()));
    });
  routed(ladder.command('switch'))
    .description('switch a host to another generation of its environment')
    .argument('<slot>', 'the environment', slotName)
    .argument('<to>', 'the generation')
    .action(async (slot: string, to: string, _options, command: Command) => {
      const { switchTo } = await import('./generation.ts');
      finish(await switchTo(environment, slot, to, command.optsWithGlobals()));
    });
  for (const [name, what] of [
    ['sleep', 'scale a Kubernetes environment to zero; no host may route to it'],
    ['wake', 'restore a Kubernetes environment’s replica counts and wait until it is ready'],
  ] as const) {
    changing(ladder.command(name))
      .description(what)
      .argument('<slot>', 'the environment', slotName)
      .option('--namespace <namespace>', 'one of its generations')
      .addOption(deadline())
      .action(async (slot: string, _options, command: Command) => {
        const steps = await import('./generation.ts');
        finish(await steps[name](environment, slot, command.optsWithGlobals()));
      });
  }
}

function bundleCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const bundle = idunn.command('bundle').description('manage bundles: data packed in one file, with a manifest');
  reading(bundle.command('seal'))
    .description('create a bundle from the data of a running environment')
    .argument('<slot>', 'the environment', slotName)
    .argument('<file>', 'the bundle to write; its manifest is FILE.json')
    .option('--dry-run', 'print the plan and change nothing')
    .addOption(scratch())
    .action(async (slot: string, file: string, _options, command: Command) => {
      const { sealSlot } = await import('./copy.ts');
      finish(await sealSlot(environment, slot, file, command.optsWithGlobals()));
    });
  changing(bundle.command('load'))
    .description('replace the data of an environment by a bundle’s, and neutralise it')
    .argument('<file>', 'the bundle')
    .argument('<slot>', 'the bundle’s own environment, or one below it', slotName)
    .addOption(allowSkip())
    .option('--confirm <slot>', 'confirm that this environment’s newer data may be lost', slotName)
    .addOption(accept)
    .option('--accept-incomplete', 'load even if the capture was incomplete')
    .addOption(scratch())
    .action(async (file: string, slot: string, _options, command: Command) => {
      const { loadBundle } = await import('./load.ts');
      finish(await loadBundle(environment, file, slot, command.optsWithGlobals()));
    });
  bundle
    .command('verify')
    .description('check that a bundle is intact and complete')
    .argument('<file>', 'the bundle')
    .action(async (file: string, _options, command: Command) => {
      const { verifyBundle } = await import('./copy.ts');
      finish(await verifyBundle(environment, file, command.optsWithGlobals()));
    });
  bundle
    .command('unseal')
    .description('extract a bundle into a new directory')
    .argument('<file>', 'the bundle')
    .argument('<directory>', 'the directory to create')
    .option('--accept-incomplete', 'extract even if the capture was incomplete')
    .option('--accept-corrupt', 'extract even if the bundle is corrupt')
    .option('--dry-run', 'print the plan and change nothing')
    .action(async (file: string, directory: string, _options, command: Command) => {
      const { unsealBundle } = await import('./copy.ts');
      finish(await unsealBundle(environment, file, directory, command.optsWithGlobals()));
    });
  bundle
    .command('show')
    .description('print a bundle’s manifest without reading the bundle')
    .argument('<file>', 'the bundle')
    .action(async (file: string, _options, command: Command) => {
      const { showBundle } = await import('./copy.ts');
      finish(await showBundle(environment, file, command.optsWithGlobals()));
    });
}
