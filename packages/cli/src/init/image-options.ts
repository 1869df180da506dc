import { type Command, InvalidArgumentError, Option } from 'commander';
import { collect, hostNames, portNumber, urlPath } from '../program/arguments.ts';

const absolutePaths = (text: string, before?: readonly string[]): readonly string[] => {
  if (!/^(?:\/[^/:]+)+$/.test(text)) throw new InvalidArgumentError('Give a path in the container, such as /data.');
  return collect(text, before);
};

const containerPort = (): Option =>
  new Option('--container-port <port>', 'where it listens, if the image does not tell').argParser(portNumber);

/** Adds `--image`, and the options that mean nothing without it. */
export function imageOptions(command: Command, conflicts: string[], more: readonly Option[] = []): void {
  const hasPort = command.options.some(({ long }) => long === '--container-port');
  const options = [
    ...(hasPort ? [] : [containerPort()]),
    new Option('--volume <path>', 'keep this directory of the container too; may be repeated').argParser(absolutePaths),
    new Option('--registry-user <user>', 'log in to its registry; the token is the secret registry.HOST'),
    ...more,
  ];
  command.addOption(new Option('--image <image>', 'run a ready-made image, without a repository').conflicts(conflicts));
  for (const option of options) command.addOption(option.helpGroup('With --image:'));
  command.hook('preAction', () => {
    const idle = options.find((one) => one.attributeName() in command.opts());
    if (idle !== undefined && !('image' in command.opts())) command.error(`error: ${idle.long} needs --image`);
    checkEnv(command);
  });
}

/** The error does not quote the argument, because it may be a password (F30). */
export function checkEnv(command: Command): void {
  const { env = [] } = command.opts<{ env?: readonly string[] }>();
  if (!env.every((word) => /^[A-Za-z_]\w*=/.test(word))) command.error('error: --env takes NAME=VALUE');
}

/**
 * The options that `up` borrows from `init` and `env set`, so that a service can be deployed without those commands.
 */
export const firstUpOptions = (): readonly Option[] =>
  [
    containerPort(),
    new Option('--domain <name>', 'serve this host name on 443, with a certificate').argParser(hostNames),
    new Option('--agree-to-terms', 'use Let’s Encrypt, and agree to its terms'),
    new Option('--port <port>', 'the port that clients connect to').argParser(portNumber),
    new Option('--health <path>', 'a path that answers 200 while it is healthy').argParser(urlPath),
    new Option('--tcp', 'route raw TCP').conflicts(['domain', 'health']),
    new Option('--env <name=value>', 'set a variable; may be repeated').argParser(collect),
    new Option('--secret <name>', 'ask for a variable’s value, and store it encrypted').argParser(collect),
  ].map((option) => option.helpGroup('For those, and with --image:'));
