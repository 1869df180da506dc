import type { Duplex } from 'node:stream';
import { type Answer, declined, type UnpreparedMachine } from '@idunn/client';
import type { Environment, TextOutput } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { type CommandStart, DISPLAY_VARIABLES, messagesOf, sendMessage } from './command-stream.ts';

/** Runs a laptop's command in the bridge. If the connection breaks, it runs to its end and no question is answered. */
export async function serveCommand(environment: Environment, fleet: string | null, stream: Duplex): Promise<void> {
  const messages = messagesOf(stream);
  const start = (await messages.next()).value as CommandStart | undefined;
  if (start === undefined || environment.runCommand === undefined) return void stream.end();
  const output = (kind: 'out' | 'err'): TextOutput => ({
    ...start[kind],
    write: (text) => sendMessage(stream, { kind, text }),
  });
  const request = async (
    kind: 'ask' | 'writeRecipe' | 'grant',
    text: string,
    name?: string,
  ): Promise<string | null | undefined> => {
    sendMessage(stream, { kind, text, name });
    return (await messages.next()).value as string | null | undefined;
  };
  const writeRecipe = async (text: string, name?: string): Promise<void> => {
    const failure = await request('writeRecipe', text, name);
    if (failure !== null) throw new Error(failure ?? 'the connection broke');
  };
  const grant = async (machine: UnpreparedMachine): Promise<Answer<null>> => {
    const reply = await request('grant', JSON.stringify(machine));
    return reply ? (JSON.parse(reply) as Answer<null>) : declined('host-lost', 'the connection broke', 'Run it again.');
  };
  const workTree = start.workTree && { ...start.workTree, writeRecipe };
  const remote: Environment = {
    ...environment,
    argv: start.argv,
    out: output('out'),
    err: output('err'),
    variable: (name) => (DISPLAY_VARIABLES.includes(name) ? start.variables[name] : environment.variable(name)),
    ask: async (question) => (await request('ask', question)) ?? null,
    caller: {
      idunn: start.idunn,
      fleet,
      secrets: start.secrets,
      ...(workTree && { workTree }),
      ...(start.grants && { grant }),
    },
  };
  const code = await environment.runCommand(remote).catch((error: unknown) => {
    remote.err.write(`${error instanceof Error ? error.stack : String(error)}\n`);
    return EXIT.failed;
  });
  sendMessage(stream, { kind: 'exit', code });
  stream.end();
}
