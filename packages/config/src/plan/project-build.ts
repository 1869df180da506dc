import type { Plan, SecretGrant } from '../model/plan.ts';
import { PROJECT_ARTIFACTS } from '../model/project.ts';

/** The id of the step that builds and pulls a project's images, and of its runner. */
const COMPOSE = 'compose';
/**
 * The step's own timeout is very long, because no recipe can raise it. The binding's `deadlines.seal_ms` is the real
 * limit.
 */
const TIMEOUT_MS = 24 * 3_600_000;
const OUTPUT_LIMIT_BYTES = 64 * 1_024 ** 2;

/**
 * How a Compose project is built. `secrets` are those of its launch: any of them may become a build argument or an
 * image's tag, so a new value must lead to a new plan.
 */
export function projectBuild(secrets: readonly SecretGrant[]): Pick<Plan, 'runners' | 'steps' | 'artifacts'> {
  // Leave out secrets that come from a command. Their value may differ each time, and must not force a new plan.
  const lasting = secrets.filter((secret) => !('command' in secret));
  const grant = { allowedPrograms: {}, environment: {}, lockfile: null };
  return {
    runners: { [COMPOSE]: { kind: 'compose', ...grant, ...(lasting.length > 0 && { secrets: lasting }) } },
    steps: [
      {
        id: COMPOSE,
        stage: 'build',
        profile: COMPOSE,
        argv: ['compose', 'build'],
        cwd: '.',
        timeoutMs: TIMEOUT_MS,
        outputLimitBytes: OUTPUT_LIMIT_BYTES,
      },
    ],
    artifacts: [
      { id: PROJECT_ARTIFACTS.images, path: PROJECT_ARTIFACTS.images, kind: 'file', from: 'runner' },
      { id: PROJECT_ARTIFACTS.tree, path: '.', kind: 'directory' },
    ],
  };
}
