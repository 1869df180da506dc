import { IMAGE_LAYERS_PATH } from '@idunn/schemas/traits';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { ArtifactSpec, DockerfileGrant, PlannedStep, RunnerGrant } from '../model/plan.ts';
import { type LaunchProgram, packagedOf } from '../model/program.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { DOCKERFILE, dockerfileOf, IMAGE_ARTIFACT, IMAGE_LAYERS, type Recipe } from '../recipe/schema.ts';
import { mayBeRoot } from './managers/container.ts';
import { compileNetwork } from './runners.ts';
import { compileSecrets, withoutSecrets } from './secrets.ts';

/** Where the step leaves the image, in the staged tree. */
const ARCHIVE = '.idunn-image.tar';
const LAYERS: ArtifactSpec = { id: IMAGE_LAYERS, path: IMAGE_LAYERS_PATH, kind: 'directory' };

/** The artifact with the layers of a built image; `undefined` if its archive holds them. */
export const layersArtifact = ({ artifacts }: Pick<Build, 'artifacts'>): ArtifactSpec | undefined =>
  artifacts.find(({ id, path }) => id === LAYERS.id && path === LAYERS.path);

export const isBuiltImage = (program: LaunchProgram): boolean =>
  program.kind === 'image' && packagedOf(program)?.artifact === IMAGE_ARTIFACT;

/** I11: a recipe cannot grant itself access to the machine's container engine. */
export function checkDockerfile(
  recipeDocument: RecipeDocument,
  { binding, document }: BindingDocument,
): readonly ConfigFault[] {
  if (dockerfileOf(recipeDocument.recipe) === undefined || binding.runner[DOCKERFILE]?.kind === 'dockerfile') return [];
  const message =
    'the binding grants no build of a Dockerfile: add [runner.dockerfile] with kind = "dockerfile", ' +
    'registries = ["docker.io"] and network = "host"';
  return [faultAt(recipeDocument.document, ['service', 'image'], 'not-admitted', message, document.place(['runner']))];
}

interface Build {
  readonly runners: Readonly<Record<string, RunnerGrant>>;
  readonly steps: readonly PlannedStep[];
  readonly artifacts: readonly ArtifactSpec[];
}

/** A Dockerfile adds one step after the recipe's own steps. Its output is the image's archive and layers. */
export function withDockerfile(build: Build, recipe: Recipe, binding: Binding, isBuiltHere: boolean): Build {
  const settings = dockerfileOf(recipe);
  if (settings === undefined) return build;
  const archive: ArtifactSpec = { id: IMAGE_ARTIFACT, path: ARCHIVE, kind: 'file' };
  const artifacts = [...build.artifacts, archive, ...(settings.seal === 'layers' ? [LAYERS] : [])];
  if (!isBuiltHere) return { ...build, artifacts };

  const { dockerfile: file, context, stage, args } = settings;
  const users = binding.workload.container_root && ({ hasOwnUsers: true } as const);
  const root = mayBeRoot(binding) && ({ mayBeRoot: true } as const);
  // A recipe without `defaults` keeps the old build rules. It may serve every file that it copies, and may rely on a
  // pull in every build.
  const rules = recipe.defaults && ({ followsDocker: true } as const);
  const step: PlannedStep = {
    id: DOCKERFILE,
    stage: 'build',
    profile: DOCKERFILE,
    argv: ['build', file],
    cwd: '.',
    timeoutMs: settings.timeout_ms,
    outputLimitBytes: settings.output_limit_bytes,
    dockerfile: {
      file,
      context,
      ...(stage === undefined ? {} : { stage }),
      args,
      ...users,
      ...root,
      ...rules,
      archive: ARCHIVE,
    },
  };
  return {
    runners: { ...build.runners, [DOCKERFILE]: compileDockerfileGrant(binding) },
    steps: [...build.steps, step],
    artifacts,
  };
}

function compileDockerfileGrant(binding: Binding): DockerfileGrant {
  const grant = binding.runner[DOCKERFILE];
  if (grant === undefined) throw new TypeError('an unchecked Dockerfile');
  const { network, environment, registries = [] } = grant;
  const secrets = compileSecrets(binding, environment);
  return {
    kind: 'dockerfile',
    allowedPrograms: {},
    environment: withoutSecrets<string>(environment),
    ...(secrets.length === 0 ? {} : { secrets }),
    lockfile: null,
    registries,
    limits: { memoryBytes: grant.memory_bytes ?? null, cpuMillis: grant.cpu_millis ?? null },
    network: network === undefined ? null : network === 'host' ? network : compileNetwork(network, binding.network),
  };
}
