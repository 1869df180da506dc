import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContainerGrant, PlannedStep } from '@idunn/config';
import { createContainerRunner } from '@idunn/drivers';
import { type Outcome, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { type RunReport, stagePaths } from '@idunn/release';
import type { Scope } from './fleet.ts';
import type { Podman } from './podman.ts';

export interface StepRun {
  readonly outcome: Outcome<RunReport>;
  readonly said: string;
  readonly tree: string;
}

export interface ContainerSteps {
  /** For what a mount is to show. Its `hidden` is kept from steps, as a fleet's directories are. */
  readonly work: string;
  readonly image: string;
  /** Runs lines of bash as a step, in a stage of its own. */
  readonly run: (script: string, grant?: Partial<ContainerGrant>, step?: Partial<PlannedStep>) => Promise<StepRun>;
}

export const UNLIMITED = { memoryBytes: null, processes: null, cpuMillis: null };

/** The container runner without a daemon, over an image that has bash and sleep, and not Node's libraries. */
export async function containerSteps(scope: Pick<Scope, 'after'>, podman: Podman): Promise<ContainerSteps> {
  const work = await mkdtemp('/tmp/isteps-');
  scope.after(() => rm(work, { recursive: true, force: true }));
  const config = { Entrypoint: ['/bin/sh', '-c', 'echo entered'], Cmd: ['more'], User: 'root' };
  const { reference } = await podman.image({ programs: ['/bin/bash', '/bin/sleep'], config });
  const stages = join(work, 'stages');
  const runner = createContainerRunner({
    stages,
    socket: async () => podman.socket,
    uid: 0,
    hidden: () => ['hidden', 'hidden/inner', 'secret'].map((name) => join(work, name)),
    clock: systemClock(),
    timers: systemTimers,
  });
  let count = 0;
  return {
    work,
    image: reference,
    async run(script, granted, more) {
      const stage = `app-${String(++count).padStart(64, '0')}`;
      const paths = stagePaths(stages, stage);
      for (const path of [paths.tree, paths.inputs, paths.home, paths.temporary, paths.logs]) {
        await mkdir(path, { recursive: true, mode: 0o700 });
      }
      await writeFile(join(paths.inputs, 'pinned'), 'pinned');
      const grant: ContainerGrant = {
        kind: 'container',
        image: reference,
        allowedPrograms: { bash: '/bin/bash' },
        environment: {},
        lockfile: null,
        mounts: [],
        limits: UNLIMITED,
        network: null,
        ...granted,
      };
      const step: PlannedStep = {
        id: 'compile',
        stage: 'build',
        profile: 'build',
        argv: ['bash', '-c', script],
        cwd: '.',
        timeoutMs: 120_000,
        outputLimitBytes: 1_000_000,
        ...more,
      };
      const lines: string[] = [];
      const request = { requestId: randomIds.fresh('step'), stage, step, grant };
      const outcome = await runner.run(request, new AbortController().signal, (line) => lines.push(line));
      return { outcome, said: lines.join('\n'), tree: paths.tree };
    },
  };
}
