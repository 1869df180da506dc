import type { Duplex } from 'node:stream';
import { type Answer, answered, declined } from '@idunn/client';
import type { Environment, RemoteCaller, TextOutput } from '../edge/environment.ts';
import type { WorkTree } from '../init/work-tree.ts';
import { COMMAND_PATH, type CommandMessage, DISPLAY_VARIABLES, messagesOf, sendMessage } from './command-stream.ts';
import { isRemembered, rememberedServer } from './remembered.ts';
import type { SshDestination } from './ssh.ts';
import { SshTunnel } from './tunnel.ts';

const displayOf = ({ terminal, columns, rows }: TextOutput): Omit<TextOutput, 'write'> => ({ terminal, columns, rows });

interface ServerCommand extends Pick<RemoteCaller, 'grant'> {
  readonly workTree?: WorkTree;
  readonly secrets?: string;
  readonly onceReached?: () => Promise<void>;
}

/** Runs `environment.argv` on the server, with its output and questions on this terminal. Returns the exit code. */
export function runOnServer(
  environment: Environment,
  destination: SshDestination,
  command: ServerCommand = {},
): Promise<Answer<number>> {
  const server = new SshTunnel(environment, destination);
  return runThrough(environment, server, command).finally(() => server.close());
}

/** As `runOnServer`, over a connection that stays open. */
export async function runThrough(
  environment: Environment,
  server: SshTunnel,
  { onceReached, ...command }: ServerCommand,
): Promise<Answer<number>> {
  const opened = await server.open('POST', COMMAND_PATH);
  if (!opened.ok) return opened;
  await onceReached?.();
  const isDefault = isRemembered(await rememberedServer(environment.directory), server.destination);
  const idunn = isDefault && !environment.variable('IDUNN_FLEET') ? 'idunn' : server.idunn;
  const code = await converse(environment, opened.value, idunn, command);
  const reason = `the connection to ${server.name} broke before the command had ended`;
  return code === null ? declined('host-lost', reason, 'It may have finished there. Run it again.') : answered(code);
}

async function converse(
  environment: Environment,
  stream: Duplex,
  idunn: string,
  { workTree, grant, secrets }: ServerCommand,
): Promise<number | null> {
  sendMessage(stream, {
    argv: environment.argv,
    idunn,
    secrets,
    out: displayOf(environment.out),
    err: displayOf(environment.err),
    variables: Object.fromEntries(DISPLAY_VARIABLES.map((name) => [name, environment.variable(name)])),
    ...(workTree && { workTree }),
    ...(grant && { grants: true }),
  });
  for await (const message of messagesOf(stream) as AsyncIterable<CommandMessage>) {
    switch (message.kind) {
      case 'exit':
        return message.code;
      case 'out':
      case 'err':
        environment[message.kind].write(message.text);
        break;
      case 'ask':
        sendMessage(stream, await environment.ask(message.text));
        break;
      case 'grant':
        sendMessage(stream, grant ? JSON.stringify(await grant(JSON.parse(message.text))) : null);
        break;
      case 'writeRecipe': {
        const written =
          workTree?.writeRecipe(message.text, message.name) ??
          Promise.reject(new Error('this command writes no recipe'));
        sendMessage(
          stream,
          await written.then(
            () => null,
            (error: Error) => error.message,
          ),
        );
      }
    }
  }
  return null;
}
