import { loginVariables, serverStoreOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { holderLogin } from '../../runtime/activations/logins.ts';
import type { ExecCause, ExecEnd, ExecOrders, RunningExec } from '../../runtime/supervisor/executing.ts';
import type { KubePod } from '../objects.ts';
import { containerOf, isDeleted, isOnLostNode, isReady } from '../pods/status.ts';
import type { ClusterContext } from '../sets/context.ts';
import { podsOf, setOf } from '../sets/read.ts';
import { type KeptCommand, startKept } from './watchdog.ts';

/** The time between SIGTERM and SIGKILL. It is short, because a handover may be waiting. */
const GRACE_MS = 2_000;

/** Runs the commands of `idunn exec` in a pod of the service. */
export class PodExecs {
  readonly #context: ClusterContext;
  /** Maps each running command to its activation. */
  readonly #running = new Map<RunningExec, string>();

  constructor(context: ClusterContext) {
    this.#context = context;
  }

  async start(orders: ExecOrders): Promise<Outcome<RunningExec>> {
    const [{ target, state, withLease }, { activation }] = [orders, orders.activation];
    if (state !== null && !withLease) {
      const reason = `A command in a pod of ${target} has the service’s login, so it could write.`;
      const remedy = `Add --with-lease. To read only, run idunn postgres shell ${target}.`;
      return refused(refusal('exec-not-read-only', reason, { remedy }));
    }

    const pods = podsOf(this.#context.cluster, { target, activation });
    // Fall back to any running pod, because an operator needs a shell most when no pod passes its probe.
    const pod =
      pods.find(isReady) ??
      pods.find((candidate) => containerOf(candidate)?.state?.running && !isOnLostNode(candidate));
    if (pod === undefined) return refused(refusal('exec-not-serving', `No pod of ${target} runs.`));

    // With overlap, the pod's own login outlasts the lease, so the command gets the lease holder's login (P1).
    const login = await holderLogin({ ...orders, requestId: orders.run }, this.#context.options);
    if (!login.ok) return login;
    const server = serverStoreOf(state);
    const variables = server && login.value && loginVariables(server, login.value.url);
    const command = await startKept(this.#context, pod.metadata.name, orders, variables);
    if (typeof command !== 'string') return ok(this.#follow(command, pod, orders));
    return refused(refusal('exec-not-started', `The command did not start in ${pod.metadata.name}: ${command}.`));
  }

  async fence(activation: string): Promise<void> {
    const commands = [...this.#running.keys()].filter((command) => this.#running.get(command) === activation);
    for (const command of commands) command.end('fenced');
    await Promise.all(commands.map(({ ended }) => ended));
  }

  #follow(command: KeptCommand, pod: KubePod, { target, activation: { activation } }: ExecOrders): RunningExec {
    const { cluster, options } = this.#context;
    const ending = Promise.withResolvers<ExecCause>();
    let cause: ExecCause | null = null;
    const end = (why: ExecCause): void => {
      if (cause !== null || !this.#running.has(running)) return;
      cause = why;
      ending.resolve(why);
      // A terminal gets SIGHUP, because an interactive shell ignores SIGTERM.
      command.signal(command.hasTerminal ? 'SIGHUP' : 'SIGTERM');
      const cancelKill = options.timers.after(GRACE_MS, () => command.signal('SIGKILL'));
      const cancelDisconnect = options.timers.after(2 * GRACE_MS, () => command.disconnect());
      void command.exit.then(cancelKill).then(cancelDisconnect);
    };

    const unsubscribe = cluster.onChange(() => {
      const currentPod = cluster.cached('pods').get(pod.metadata.name);
      if (currentPod !== undefined && isOnLostNode(currentPod)) end('connection-lost');
      else if (currentPod === undefined || isDeleted(currentPod) || !setOf(cluster, { target, activation }))
        end('service-stopped');
    });

    const ended = command.exit.then((exitCode): ExecEnd => {
      if (exitCode === null) end('connection-lost');
      unsubscribe();
      this.#running.delete(running);
      return { exitCode, cause };
    });
    const running: RunningExec = { ...command, end, ending: ending.promise, ended };
    this.#running.set(running, activation);
    return running;
  }
}
