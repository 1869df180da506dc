import { resolve } from 'node:path';
import type { RefusalAnswer } from '@idunn/client';
import { type Command, CommanderError, InvalidArgumentError } from 'commander';
import { isTenant, refuse, socketOf, useServer } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { usesLadderFile } from '../ladder/has-files.ts';
import { accessName, targetName } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';
import { HOST_FORM, hostOf, type SshHost, withoutSudo } from './host.ts';
import { isFleetless, needsLinux, notRemote, restoresRemotely, runsOnServer, worksRemotely } from './reach.ts';
import { HOST_SETTING, rememberedServer } from './remembered.ts';

function parseHostOption(text: string): SshHost {
  const host = hostOf(text);
  if (host === null) throw new InvalidArgumentError(HOST_FORM);
  return host;
}

export const wordsOf = (command: Command): string[] =>
  command.parent ? [...wordsOf(command.parent), command.name()] : [];

export const givenOptions = (command: Command): string[] =>
  Object.keys(command.opts()).filter((name) => command.getOptionValueSource(name) === 'cli');

/** The clone that a command names. In other commands, the same flags name a backup, a release or an address. */
function namedClone(command: Command): string | undefined {
  const option = command.options.find(({ flags }) => /^--(?:from|repository) <directory>$/.test(flags));
  return option && (command.getOptionValue(option.attributeName()) as string | undefined);
}

/** `--host`: sends a command to the server, or refuses it before it has touched anything. */
export function hostOption(idunn: Command, environment: Environment, finish: Finish): void {
  // The ladder's generation commands have their own --host, which a global option would shadow.
  const [first, second = ''] = environment.argv.filter((word, at, all) => word[0] !== '-' && all[at - 1] !== '--fleet');
  const isLadder = first === 'ladder' && LADDER_VERBS_WITH_HOST.has(second);
  if (!isLadder)
    idunn.option('--host <url>', 'act on a server: USER@SERVER, or ssh[+sudo]://[USER@]SERVER[:PORT]', parseHostOption);
  const variable = (name: string): string | null => environment.variable(name) || null;
  const endWith = (code: number): never => {
    finish(code);
    throw new CommanderError(0, ANSWERED, '');
  };

  idunn.hook('preAction', async (_idunn, action) => {
    const [command, optionNames] = [wordsOf(action).join(' '), givenOptions(action)];
    // Treat an implied ladder file like `--ladder`, because it is a local file too.
    if (/^ladder (?:promote|copy|show|graph|check)$/.test(command) && usesLadderFile(environment, optionNames))
      optionNames.push('ladder');
    const options = idunn.opts<{ host?: SshHost; fleet?: string; json?: boolean }>();
    const decline = (refusal: RefusalAnswer): never => endWith(refuse(environment, options.json ?? false, refusal));

    if (environment.caller !== undefined) {
      if (!runsOnServer(command, optionNames) && !restoresRemotely(command, optionNames))
        idunn.error(`error: idunn ${command} does not run through the bridge`);
      return void idunn.setOptionValue('fleet', environment.caller.fleet ?? undefined);
    }
    if (command === 'bridge') return;
    // With `--on USER@SERVER`, do not contact the server that the repository remembers, because that is the lost one.
    if (restoresRemotely(command, optionNames) && hostOf(action.opts<{ on?: string }>().on ?? '') !== null) return;

    const [hostVariable, fleet] = [variable('IDUNN_HOST'), options.fleet ?? variable('IDUNN_FLEET')];
    // A fleet that is named without a server is local, so the remembered server does not apply.
    const ignoresRemembered =
      (options.host ?? hostVariable ?? fleet) !== null || isTenant(environment) || isFleetless(command, optionNames);
    const clone = resolve(environment.directory, namedClone(action) ?? '.');
    const remembered = ignoresRemembered ? null : await rememberedServer(clone);
    const isLocal = options.host === undefined && hostVariable === null && remembered === null;
    if (isLocal && environment.isLinux) return;
    // Offer no shell completions: completion opens no connection, and the local targets would be the wrong ones.
    if (command.startsWith('__')) endWith(0);
    if (isLocal) {
      const refusal = isTenant(environment) ? null : needsLinux(command, optionNames, environment.argv);
      return refusal === null ? undefined : decline(refusal);
    }

    const origin = hostVariable === null ? `git config ${HOST_SETTING}` : 'IDUNN_HOST';
    const host =
      options.host ??
      hostOf(hostVariable ?? remembered?.host ?? '') ??
      idunn.error(`error: ${origin} is invalid. ${HOST_FORM}`);
    const socket = socketOf(environment)?.directory;
    const destination = {
      host,
      configuration: variable('IDUNN_SSH_CONFIG'),
      fleet: fleet ?? remembered?.fleet ?? null,
      // Drop sudo for a tenant, because its rights come from its own groups.
      ...(socket !== undefined && { host: withoutSudo(host), fleet: null, socket }),
    };

    if (runsOnServer(command, optionNames)) {
      const { onServer } = await import('../server/dispatch.ts');
      const code = await onServer(environment, destination, action, command);
      return code.ok ? endWith(code.value) : decline(code.refusal);
    }

    // Without a service, `--fleet DIRECTORY` also means the fleet's own backup.
    const isFleetBackup =
      /^(?:backup|restore)$/.test(command) && action.args.length === 0 && options.fleet !== undefined;
    if (isFleetBackup || !worksRemotely(command, optionNames)) {
      const implicitFleet = options.fleet === undefined ? destination.fleet : null;
      const by = options.host ? '--host' : hostVariable ? 'IDUNN_HOST' : 'repository';
      decline(notRemote({ ...destination, command, by, argv: environment.argv, fleet: implicitFleet }));
    }

    if (remembered !== null) {
      const { reachRegion, servicesNeeded } = await import('./other-member.ts');
      const services = servicesNeeded(command, action.args, environment.named?.service);
      return useServer(environment, await reachRegion(environment, clone, destination, services));
    }
    const { SshTunnel } = await import('./tunnel.ts');
    useServer(environment, new SshTunnel(environment, destination));
  });
}

const LADDER_VERBS_WITH_HOST: ReadonlySet<string> = new Set(['raise', 'switch']);

/** The error code that ends a command which was handled before its action ran. */
export const ANSWERED = 'idunn.answered';

/** The server-side commands: restricted keys, and the bridge that ssh starts. */
export function accessCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const access = idunn.command('access').description('manage ssh keys that may only deploy one service');
  const subcommand = (name: string, description: string): Command =>
    access
      .command(name)
      .description(description)
      .option('--file <file>', 'the authorized_keys file (default: ~/.ssh/authorized_keys)');
  subcommand('add', 'let a key run up for one service, and nothing else')
    .argument('<service>', 'a service', targetName)
    .argument('<name>', 'the key’s name, which idunn history shows', accessName)
    .argument('[public-key]', 'the file of the public key; - is standard input', '-')
    .option('--print', 'print the line instead of adding it')
    .action(async (target: string, name: string, file: string, _options, command: Command) => {
      const { addAccess } = await import('./access.ts');
      finish(await addAccess(environment, { target, name }, file, command.optsWithGlobals()));
    });
  subcommand('list', 'list the restricted keys').action(async (_options, command: Command) => {
    const { listAccess } = await import('./access.ts');
    finish(await listAccess(environment, command.optsWithGlobals()));
  });
  subcommand('remove', 'remove a restricted key')
    .argument('<name>', 'a name from access list', accessName)
    .action(async (name: string, _options, command: Command) => {
      const { removeAccess } = await import('./access.ts');
      finish(await removeAccess(environment, name, command.optsWithGlobals()));
    });
  idunn
    .command('bridge', { hidden: true })
    .description('carry the daemon’s API over the standard streams; ssh starts it for --host')
    .option('--key <name>', 'the name of the restricted key that logged in', accessName)
    .option('--target <service>', 'the service that the key may deploy', targetName)
    .option('--added <ms>', 'when the key was added', Number)
    .action(async (_options, command: Command) => {
      const { bridge } = await import('./bridge.ts');
      finish(await bridge(environment, command.optsWithGlobals()));
    });
}
