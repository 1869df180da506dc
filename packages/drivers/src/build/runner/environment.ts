import type { RunnerGrant, RunRequest, StageId, StagePaths } from '@idunn/release';

/**
 * The environment entry that identifies a step's processes, even after they leave the process group. Without
 * `requestId`, it is the prefix that matches every process started in the stage.
 */
export const stepMark = (stage: StageId, requestId = ''): string => `IDUNN_STEP=${stepRun(stage, requestId)}`;

/** The value of the environment variable that identifies a step's processes. */
export const stepRun = (stage: StageId, requestId: string): string => `${stage}/${requestId}`;

/** The whole environment of a step: what the binding grants and Idunn's own directories; nothing is inherited. */
export function stepEnvironment(
  grant: RunnerGrant,
  paths: Pick<StagePaths, 'home' | 'temporary' | 'inputs'>,
  { stage, requestId }: Pick<RunRequest, 'stage' | 'requestId'>,
): Record<string, string> {
  return {
    ...grant.environment,
    HOME: paths.home,
    TMPDIR: paths.temporary,
    IDUNN_INPUTS: paths.inputs,
    IDUNN_STEP: stepRun(stage, requestId),
  };
}
