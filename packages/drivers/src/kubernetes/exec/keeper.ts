import type { ExecOrders, RunningExec } from '../../runtime/supervisor/executing.ts';
import type { ClusterContext } from '../sets/context.ts';
import { firstLine, type PodCommand, runInPod } from './stream.ts';

// Kubernetes can send a command no signal, and does not end it when its caller is gone. So a second command, the
// keeper, does both. It reads a process group and then signals. Its input ends with the daemon's connection.
const KEEPER = 'echo ready; read group || exit; while read name; do kill -$name -$group; done; kill -KILL -$group';
/** The runtime makes each command the leader of a process group. The operator's words are only arguments here. */
const ANNOUNCER = 'echo $$; export IDUNN_ACTIVATION="$1"; [ -z "$2" ] || export TERM="$2"; shift 2; exec "$@"';

export type KeptCommand = PodCommand & Pick<RunningExec, 'signal'>;

/** Starts an operator's command, or says why not. In an image without `sh`, a signal only disconnects it. */
export async function startKept(
  context: ClusterContext,
  pod: string,
  { run, command: words, terminal }: ExecOrders,
): Promise<KeptCommand | string> {
  const keeper = await runInPod(context, pod, ['sh', '-c', KEEPER]);
  if (typeof keeper === 'string') return keeper;
  keeper.stderr?.resume();
  const hasShell = (await firstLine(context, keeper)) === 'ready';
  const wrapper = hasShell ? ['sh', '-c', ANNOUNCER, 'sh', run, terminal?.type ?? ''] : [];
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
  // The groups 0 and 1 would mean other processes.
  if (!(group > 1)) return { ...command, signal: () => command.disconnect() };
  tell(group);
  return { ...command, signal: (name) => tell(name.slice('SIG'.length)) };
}
