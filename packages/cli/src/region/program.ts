import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { machineName, regionName, targetName } from '../program/arguments.ts';
import { accept, detach, type Finish, reason, timeout } from '../program/options.ts';
import { hostOf, type SshHost } from '../remote/host.ts';

const INIT_HELP = `
The bucket's key is asked for, or read from standard input as lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=….
Make a key for this region alone: whoever can write to the bucket decides for the region.
idunn region add SERVICE then puts a service into the region. One machine is enough.`;

const REPLACE_HELP = `
Run it on the new server after idunn setup, or with --host USER@SERVER. It asks for the code that idunn region init
printed, and whether the old machine is off. It needs a terminal, and is safe to repeat.`;

const UPGRADE_HELP = `
It checks the package on every member and installs it as the command there. Then it runs idunn upgrade on one member
after another, and stops at the first that fails. If it is interrupted, run it again.
It logs in to the other members at their region addresses; with --host, at their names with the same user and port.
With ssh+sudo://, sudo must allow any command without a password. --fleet applies to every member.
At last it raises the region's version floor. A version with an older bucket format can then neither join nor return.`;

function memberHost(text: string, known: ReadonlyMap<string, SshHost> = new Map()): ReadonlyMap<string, SshHost> {
  const [, name = '', url = ''] = /^([^=]+)=(.*)$/.exec(text) ?? [];
  const host = hostOf(url);
  if (host === null) throw new InvalidArgumentError('Give MACHINE=ssh[+sudo]://[USER@]SERVER[:PORT].');
  return new Map(known).set(name, host);
}

const withMembership = (command: Command): Command =>
  command
    .option('--address <ip[:port]>', 'where the other machines reach this one (default: its private address)')
    .option(
      '--machine <name>',
      'this machine’s name in the region (default: its host name, or in an Auto Scaling group its instance id)',
      machineName,
    )
    .option('--ca-file <file>', 'the PEM file of the store’s private certificate authority');

/** The commands for several machines that share one bucket. */
export function regionCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const region = idunn
    .command('region')
    .description('copy services to a bucket, so that they can move and outlive their machine');
  withMembership(
    region
      .command('init')
      .description('test a bucket, make a region in it, and print the code for other machines')
      .argument('<url>', 'an S3 bucket, such as https://s3.example.org/BUCKET'),
  )
    .option('--name <name>', 'the region’s name (default: the fleet’s id)', regionName)
    .option('--credentials-file <file>', 'read the bucket’s key from this file, now and from then on')
    .addOption(new Option('--instance-role', 'use the role of this EC2 instance').conflicts('credentialsFile'))
    .option(
      '--auto-scaling-group <name>',
      'grow and shrink through this EC2 Auto Scaling group, and admit only its instances',
    )
    .addHelpText('after', INIT_HELP)
    .action(async (url: string, _options, command: Command) => {
      const { regionInit } = await import('./enter.ts');
      finish(await regionInit(environment, url, command.optsWithGlobals()));
    });
  withMembership(
    region
      .command('join')
      .description('add a server to the region by ssh, or join this machine by the region’s code')
      .argument(
        '[server]',
        'USER@SERVER to install Idunn on; without it, the code is asked for or read from standard input',
      ),
  )
    .option('--docker', 'also install Docker on the server, for services in containers')
    .option('--yes', 'install on the server without asking')
    // Commander would echo an extra argument in its error, and that argument would be the secret code.
    .allowExcessArguments()
    .action(async (server: string | undefined, _options, command: Command) => {
      const host = hostOf(server ?? '');
      if (command.args.length > (host === null ? 0 : 1)) {
        command.error(
          'error: expected USER@SERVER. Other users can read a command line; paste the code when asked, or pipe it in',
        );
      }
      if (host !== null) {
        const { joinServer } = await import('./join-server.ts');
        return finish(await joinServer(environment, host, command.optsWithGlobals()));
      }
      const { regionJoin } = await import('./enter.ts');
      finish(await regionJoin(environment, command.optsWithGlobals()));
    });
  region
    .command('add')
    .description('put a running service into the region, without moving it')
    .argument('<service>', 'a service of this machine', targetName)
    .addOption(timeout)
    .action(async (service: string, _options, command: Command) => {
      const { regionAdd } = await import('./add-service.ts');
      finish(await regionAdd(environment, service, command.optsWithGlobals()));
    });
  withMembership(region.command('replace').description('take over the services of a region whose only machine is dead'))
    .addOption(timeout)
    .addHelpText('after', REPLACE_HELP)
    .action(async (_options, command: Command) => {
      const { regionReplace } = await import('./replace.ts');
      finish(await regionReplace(environment, command.optsWithGlobals()));
    });
  region
    .command('code')
    .description('print the code by which a machine joins; treat it as a password')
    .action(async (_options, command: Command) => {
      const { regionCode } = await import('./enter.ts');
      finish(await regionCode(environment, command.optsWithGlobals()));
    });
  region
    .command('policy')
    .description('print an Amazon S3 bucket policy that keeps other tools from overwriting the region’s records')
    .action(async (_options, command: Command) => {
      const { regionPolicy } = await import('./policy.ts');
      finish(await regionPolicy(environment, command.optsWithGlobals()));
    });
  region
    .command('ended')
    .description('say that a silent machine is off, so that the others take its services; needs a terminal')
    .argument('<machine>', 'a machine of the region', machineName)
    .addOption(reason)
    .action(async (machine: string, _options, command: Command) => {
      const { regionEnded } = await import('./members.ts');
      finish(await regionEnded(environment, machine, command.optsWithGlobals()));
    });
  region
    .command('leave')
    .description('take a machine that has no service of the region out of it')
    .argument('[machine]', 'a machine that is gone for good (default: this machine)', machineName)
    .addOption(reason)
    .action(async (machine: string | undefined, _options, command: Command) => {
      const { regionLeave } = await import('./members.ts');
      finish(await regionLeave(environment, machine ?? null, command.optsWithGlobals()));
    });
  region
    .command('rekey')
    .description('give every machine a new region key, after a machine has left or lost its key')
    .addOption(reason)
    .action(async (_options, command: Command) => {
      const { regionRekey } = await import('./rekey.ts');
      finish(await regionRekey(environment, command.optsWithGlobals()));
    });
  region
    .command('dismiss')
    .description('delete the data that this machine kept of a service after a failover')
    .argument('<service>', 'a service of the region', targetName)
    .option('--confirm <name>', 'the service’s name, instead of typing it')
    .addOption(reason)
    .action(async (service: string, _options, command: Command) => {
      const { regionDismiss } = await import('./members.ts');
      finish(await regionDismiss(environment, service, command.optsWithGlobals()));
    });
  moveCommands(idunn, environment, finish);
  versionCommands(idunn, region, environment, finish);
}

function versionCommands(idunn: Command, region: Command, environment: Environment, finish: Finish): void {
  region
    .command('upgrade')
    .description('upgrade Idunn on one machine after another, over SSH; no service is touched')
    .argument('[package]', 'an archive, .tgz file or git address (default: each machine’s installed command)')
    .option(
      '--ssh <machine=url>',
      'how to log in to a machine, such as web2=ssh://root@example.org; repeatable',
      memberHost,
    )
    .option('--check', 'check the version on every machine, but change nothing')
    .option('--keep-floor', 'still allow the former version, so that idunn upgrade --back works')
    .addOption(reason)
    .addHelpText('after', UPGRADE_HELP)
    .action(async (spec: string | undefined, _options, command: Command) => {
      const { regionUpgrade } = await import('./upgrade/upgrade.ts');
      finish(await regionUpgrade(environment, spec, command.optsWithGlobals()));
    });
  idunn
    .command('update')
    .description('for the scripts of a package that replaces Idunn')
    .command('begin')
    .description('keep this machine out of every move until its daemon starts again; refused during a move')
    .action(async (_options, command: Command) => {
      const { updateBegin } = await import('./update.ts');
      finish(await updateBegin(environment, command.optsWithGlobals()));
    });
}

function moveCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const following = (command: Command): Command => command.addOption(reason).addOption(detach).addOption(timeout);
  following(
    idunn
      .command('drain')
      .description('move every service of the region off a machine, and give it no new one')
      .argument('<machine>', 'a machine of the region', machineName)
      .option('--end', 'let the machine take services again')
      .addOption(accept),
  ).action(async (machine: string, _options, command: Command) => {
    const { drain } = await import('./moves.ts');
    finish(await drain(environment, machine, command.optsWithGlobals()));
  });
  following(
    idunn
      .command('move')
      .description('move a service, with its data and its servers, to another machine')
      .argument('<service>', 'the service', targetName)
      .argument('[machine]', 'a machine of the fleet or the region (default in a region: the best one)', machineName)
      .option(
        '--forward-to <address>',
        'outside a region: where the old machine reaches the new one, to forward requests',
      )
      .option('--no-forward', 'outside a region: neither hold nor forward requests on the old machine')
      .option('--stop-forwarding', 'move nothing; end the forwarding from the old machine before its 48 hours are over')
      .addOption(accept)
      .option('--yes', 'ask no questions'),
  ).action(async (service: string, machine: string | undefined, _options, command: Command) => {
    const { move } = await import('../move/move.ts');
    finish(await move(environment, service, machine ?? null, command.optsWithGlobals()));
  });
  following(
    idunn
      .command('rebalance')
      .description('move services until the machines of the region are evenly loaded')
      .option('--dry-run', 'print the moves; change nothing')
      .addOption(accept),
  ).action(async (_options, command: Command) => {
    const { rebalance } = await import('./moves.ts');
    finish(await rebalance(environment, command.optsWithGlobals()));
  });
}
