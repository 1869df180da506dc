import type { ExecOrders, RunningExec } from '../../runtime/supervisor/executing.ts';
import type { ClusterContext } from '../sets/context.ts';
import { firstLine, type PodCommand, runInPod } from './stream.ts';

// Kubernetes cannot signal a command, and does not end it when its caller is gone. A second command, the keeper, does
// both. It reads the id of a process group, and then the names of signals to send to that group. When the daemon's
// connection closes, the keeper's input ends and it kills the group.
const KEEPER = 'echo ready; read group || exit; while read name; do kill -$name -$group; done; kill -KILL -$group';
/**
 * Prints its pid and then runs the command. The pid is also the id of the process group, because the runtime makes each
 * command a group leader. The operator's words are only arguments, never part of the script.
 */
const ANNOUNCER = 'echo $$; export IDUNN_ACTIVATION="$1"; [ -z "$2" ] || export TERM="$2"; shift 2; exec "$@"';
// A login cannot be an argument, which the API server logs, or input, which a terminal echoes. So it passes through a
// file in the pod's memory.
const WRITER = 'umask 077; while IFS= read -r line; do printf "%s\\n" "$line" || exit; done >"/dev/shm/$1"';
const READER = '. "/dev/shm/$1" || exit; rm "/dev/shm/$1" 2>/dev/null || : >"/dev/shm/$1"; ';

type Variables = Readonly<Record<string, string>>;

async function placeLogin(context: ClusterContext, pod: string, run: string, login: Variables): Promise<string | null> {
  const writer = await runInPod(context, pod, ['sh', '-c', `${WRITER} && echo placed`, 'sh', run]);
  if (typeof writer === 'string') return writer;
  writer.stderr?.resume();
  const lines = Object.entries(login).map((pair) => `export '${pair.join('=').replaceAll("'", "'\\''")}'\n`);
  await writer.write(Buffer.from(lines.join('')));
  writer.endInput();
  const isPlaced = (await firstLine(context, writer)) === 'placed';
  writer.disconnect();
  return isPlaced ? null : 'its database login needs sh in the image. Add sh, or run the command as a job';
}

export type KeptCommand = PodCommand & Pick<RunningExec, 'signal'>;

/** Starts an operator's command, or says why not. In an image without `sh`, a signal only disconnects it. */
export async function startKept(
  context: ClusterContext,
  pod: string,
  { run, command: words, terminal }: ExecOrders,
  login?: Variables,
): Promise<KeptCommand | string> {
  const unplaced = login && (await placeLogin(context, pod, run, login));
  if (typeof unplaced === 'string') return unplaced;
  const keeper = await runInPod(context, pod, ['sh', '-c', KEEPER]);
  if (typeof keeper === 'string') return keeper;
  keeper.stderr?.resume();
  const hasShell = (await firstLine(context, keeper)) === 'ready' || login !== undefined;
  const wrapper = hasShell ? ['sh', '-c', (login ? READER : '') + ANNOUNCER, 'sh', run, terminal?.type ?? ''] : [];
  const command = await runInPod(
    context,
    pod,
    [...wrapper, ...(words.length === 0 ? ['sh'] : words)],
    terminal !== null,
  );
  if (typeof command === 'string') {
    keeper.disconnect();
    return command;
  }
  void command.exit.then(() => keeper.disconnect());
  if (terminal !== null) command.resize(terminal);
  const group = hasShell ? Number(await firstLine(context, command)) : 0;
  const tell = (line: string | number): void => void keeper.write(Buffer.from(`${line}\n`));
  // Signalling group 0 or 1 would reach other processes. Without a usable group, a signal only disconnects.
  if (!(group > 1)) return { ...command, signal: () => command.disconnect() };
  tell(group);
  return { ...command, signal: (name) => tell(name.slice('SIG'.length)) };
}
