import type { Binding } from '../binding/schema.ts';
import type { LaunchContract, Plan, RunnerGrant } from '../model/plan.ts';
import { PROJECT_ARTIFACTS } from '../model/project.ts';
import { isNetworkVariable, openNetwork } from '../plan/preview-build.ts';

type ComposeGrant = Extract<RunnerGrant, { kind: 'compose' }>;

/** The id of the step that builds and pulls a project's images, and of its runner. */
const COMPOSE = 'compose';
/**
 * The step's own timeout is very long, because no recipe can raise it. The binding's `deadlines.seal_ms` is the real
 * limit.
 */
const TIMEOUT_MS = 24 * 3_600_000;
const OUTPUT_LIMIT_BYTES = 64 * 1_024 ** 2;

/**
 * How a Compose project is built. Any secret of its launch may become a build argument or an image's tag, so a new
 * value must lead to a new plan.
 */
export function projectBuild(
  launch: LaunchContract,
  binding: Binding,
): Pick<Plan, 'inputs' | 'runners' | 'steps' | 'artifacts'> {
  // Leave out secrets that come from a command. Their value may differ each time, and must not force a new plan.
  const lasting = launch.secrets.filter((secret) => !('command' in secret));
  const secrets = lasting.length > 0 && { secrets: lasting };
  const grant: ComposeGrant = { kind: 'compose', allowedPrograms: {}, environment: {}, lockfile: null, ...secrets };
  return {
    inputs: [],
    runners: { [COMPOSE]: binding.preview_of === undefined ? grant : confined(grant, launch, binding) },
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

/** A project has no `[runner]`, so its own variables name the mirrors and the proxy of its preview's build. */
function confined(grant: ComposeGrant, launch: LaunchContract, binding: Binding): RunnerGrant {
  const variables = Object.entries(launch.environment).flatMap(([name, value]) =>
    'literal' in value && isNetworkVariable(name) ? [[name, value.literal] as const] : [],
  );
  const environment = Object.fromEntries(variables);
  const privateImages = binding.compose?.grants.flatMap((one) => /^private-image:(.+)/.exec(one)?.[1] ?? []) ?? [];
  return { ...grant, environment, preview: { network: openNetwork(environment, binding), privateImages } };
}
