import { spawn } from 'node:child_process';
import type { HostNativeGrant } from '@idunn/config';
import { killGroup, ok } from '@idunn/kernel';
import { backgroundWork, onlyThese, withNothing } from '@idunn/kernel/helper';
import type { RunnerPort } from '@idunn/release';
import { type Bubblewrap, findBubblewrap, pathOf } from '@idunn/system';
import { readStat } from '@idunn/system/linux/proc';
import { type Aftermath, type Confinement, exitOf } from './confinement.ts';
import { stepEnvironment, stepMark } from './environment.ts';
import { endLeftovers } from './leftovers.ts';
import { letIn } from './let-in.ts';
import { runStep, type StepSurroundings } from './step.ts';
import { stepUser } from './step-user.ts';

export interface HostRunnerOptions extends StepSurroundings {
  /** The bubblewrap that takes steps past directories that only root can enter. By default, Idunn searches for it. */
  readonly bubblewrap?: Bubblewrap;
  /**
   * `null` runs steps as Idunn's own user, even as root. A proof uses that to show what the protection prevents. By
   * default, a root daemon's steps run as another user.
   */
  readonly user?: null;
}

/** The runner port of one kind of grant; `createRunner` chooses among them. */
export interface RunnerOf<Grant> extends Pick<RunnerPort, 'endAll' | 'forget'> {
  run(
    request: Parameters<RunnerPort['run']>[0] & { readonly grant: Grant },
    signal: AbortSignal,
    line: (text: string) => void,
  ): ReturnType<RunnerPort['run']>;
}

/**
 * Runs steps on this machine as Idunn's own user, or as an unprivileged user if Idunn is root. Steps start by argv,
 * with a clean environment and limits on time and output. This runner does not confine a hostile build.
 */
export function createHostRunner(options: HostRunnerOptions): RunnerOf<HostNativeGrant> {
  const onHost = hostConfinement(
    options.bubblewrap === undefined ? findBubblewrap : options.bubblewrap,
    options.user === null ? async () => null : stepUser,
  );
  return {
    endAll: (stage) => endLeftovers(stepMark(stage)),
    run: (request, signal, line) => runStep(options, onHost, request, signal, line),
  };
}

const hostConfinement = (bubblewrap: Bubblewrap, userOf: typeof stepUser): Confinement<HostNativeGrant> => ({
  async start(context) {
    const { request, grant, paths, program, directory } = context;
    const [name, ...words] = request.step.argv;
    const user = await userOf();
    const way = user === null ? ok([]) : await letIn(context, user, pathOf(bubblewrap));
    if (!way.ok) return way;
    const [wrapper, ...wrapperArguments] = way.value;
    // Setting a user and a group also makes Node drop root's supplementary groups.
    const identity = wrapper === undefined ? { argv0: name, ...user } : {};
    const child = withNothing((nothing) =>
      spawn(wrapper ?? program, wrapper === undefined ? words : [...wrapperArguments, program, ...words], {
        cwd: directory,
        env: stepEnvironment(grant, paths, request),
        ...identity,
        detached: true,
        stdio: onlyThese(['ignore', 'pipe', 'pipe'], nothing),
      }),
    );

    backgroundWork.getStore()?.addChild(child);
    const stat = readStat(child.pid ?? 0);
    const sinceTicks = stat.kind === 'seen' ? BigInt(stat.value.startTime) : 0n;
    return ok({
      child,
      exit: exitOf(child),
      kill() {
        // The leader's pid reliably identifies its process group only until the leader is reaped (F12).
        if (child.exitCode === null && child.signalCode === null) killGroup(child);
      },
      async cleared() {
        await endLeftovers(stepMark(request.stage, request.requestId), sinceTicks);
        return EMPTY_AFTERMATH;
      },
    });
  },
});

const EMPTY_AFTERMATH: Aftermath = { contacted: [], note: null, stuck: false, ended: (exit) => exit };
