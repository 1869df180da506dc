import type { RunnerGrant } from '@idunn/config';
import type { RunRequest, StageId, StagePaths } from '@idunn/release';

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
  { stage, requestId, step }: Pick<RunRequest, 'stage' | 'requestId' | 'step'>,
): Record<string, string> {
  return {
    ...withCachesIn(paths.home, grant, step.argv),
    HOME: paths.home,
    TMPDIR: paths.temporary,
    IDUNN_INPUTS: paths.inputs,
    IDUNN_STEP: stepRun(stage, requestId),
  };
}

/** Tells the tools that would not do so by themselves to keep their caches in the home, where Idunn finds them. */
function withCachesIn(home: string, { environment, allowedPrograms }: RunnerGrant, argv: readonly string[]) {
  const commandWords = [...Object.keys(allowedPrograms), ...argv].join(' ');
  const { MAVEN_OPTS: options = '' } = environment;
  const variables = {
    // Java takes its home from the user's account, not from HOME.
    ...(/java|mvn|gradle/.test(commandWords) && {
      GRADLE_USER_HOME: `${home}/.gradle`,
      MAVEN_USER_HOME: `${home}/.m2`,
    }),
    // If the home is another mount than the tree, pnpm would make its store among the sources.
    ...(commandWords.includes('pnpm') && {
      npm_config_store_dir: `${home}/.local/share/pnpm/store`,
      pnpm_config_store_dir: `${home}/.local/share/pnpm/store`,
    }),
    ...(commandWords.includes('bundle') && { BUNDLE_GLOBAL_GEM_CACHE: 'true' }),
    ...environment,
  };
  // Maven splits its options at spaces, so skip a home with a space. The binding's options go last, so that they win.
  if (!/java|mvn/.test(commandWords) || /\s/.test(home)) return variables;
  return { ...variables, MAVEN_OPTS: `-Dmaven.repo.local=${home}/.m2/repository ${options}`.trim() };
}
