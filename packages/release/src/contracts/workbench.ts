import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { ArtifactFile, BubblewrapGrant, StepLimits } from '@idunn/config';
import { type Digest, digestBytes, type Ids, type Outcome } from '@idunn/kernel';
import { copyOne } from '../adapters/artifact-files.ts';
import { absentAsNull } from '../adapters/files.ts';
import { releaseDirectory } from '../adapters/release-store.ts';
import { createStages } from '../adapters/stages.ts';
import type { RunnerPort, RunReport, RunRequest } from '../ports/runner-port.ts';
import { stageId, stagePaths } from '../source/stage-paths.ts';

const OUTPUT_LIMIT_BYTES = 16 * 1_048_576;

type Ran = Promise<Outcome<RunReport>>;

export interface WorkbenchTool {
  /** The tool's name in refusals. */
  readonly id: string;
  /** The first element is an absolute path on the host. */
  readonly argv: readonly string[];
  readonly timeoutMs: number;
  readonly limits: StepLimits;
  readonly mounts: readonly string[];
}

/** An empty directory, and a sandbox without network access that starts in it. */
export interface WorkbenchStage {
  readonly directory: string;
  /** Copies a sealed file into the directory. Returns `false` if the file differs from what was sealed (I2). */
  place(
    from: { readonly release: Digest; readonly artifact: string },
    file: ArtifactFile,
    to: string,
  ): Promise<boolean>;
  run(tool: WorkbenchTool, signal: AbortSignal, line: (text: string) => void): Ran;
}

export type Workbench = <T>(target: string, work: (bench: WorkbenchStage) => Promise<T>) => Promise<T>;

/** Runs tools on sealed files. `runner` works in `stages`, which nothing else uses. */
export function createWorkbench(options: {
  readonly stages: string;
  readonly releases: string;
  readonly runner: Pick<RunnerPort, 'endAll'> & {
    run(...asked: [RunRequest & { grant: BubblewrapGrant }, AbortSignal, (text: string) => void]): Ran;
  };
  readonly ids: Ids;
}): Workbench {
  const { releases, runner, ids } = options;
  const stages = createStages(options.stages);
  const clearLeftovers = async (): Promise<void> => {
    for (const stage of await stages.list()) {
      await runner.endAll(stage);
      await stages.discard(stage);
    }
  };
  let cleared: Promise<void> | null = null;
  return async (target, work) => {
    // A leftover stage only wastes space, and the next daemon retries the cleanup.
    cleared ??= clearLeftovers().catch(() => undefined);
    await cleared;
    const requestId = ids.fresh('tool');
    const stage = stageId(target, digestBytes(requestId));
    const { root, ...parts } = stagePaths(options.stages, stage);
    try {
      await mkdir(root, { recursive: true, mode: 0o700 });
      for (const path of Object.values(parts)) await mkdir(path, { mode: 0o700 });
      return await work({
        directory: parts.tree,
        async place({ release, artifact }, file, to) {
          const [source, copy] = [join(releaseDirectory(releases, release), artifact, file.path), join(parts.tree, to)];
          await mkdir(dirname(copy), { recursive: true, mode: 0o700 });
          return (await copyOne(source, copy, file, 'writable').catch(absentAsNull)) === true;
        },
        run({ id, argv: [program = '', ...args], timeoutMs, limits, mounts }, signal, line) {
          const name = basename(program);
          const words = { argv: [name, ...args], cwd: '.', timeoutMs, outputLimitBytes: OUTPUT_LIMIT_BYTES } as const;
          const grant = {
            kind: 'bubblewrap',
            allowedPrograms: { [name]: program },
            environment: { PATH: '/usr/local/bin:/usr/bin:/bin' },
            lockfile: null,
            mounts: mounts.map((source) => ({ source, destination: source })),
            limits,
            network: null,
          } as const;
          const step = { id, stage: 'test', profile: id, ...words } as const;
          return runner.run({ requestId, stage, step, grant }, signal, line);
        },
      });
    } finally {
      await stages.discard(stage);
    }
  };
}
