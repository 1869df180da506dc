// Builds one image of a preview as the Dockerfile of any other preview is built: without BuildKit, its caches or
// root's logins, and with the egress proxy as its only network.
import { addAbortListener } from 'node:events';
import { totalmem } from 'node:os';
import { type ComposeGrant, type DockerfileGrant, projectOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { stagesDirectory } from '@idunn/release';
import { type BuildSurroundings, startBuild } from '../../build/dockerfile/build.ts';
import { wayToBuildKit } from '../../build/dockerfile/builder.ts';
import { asClone } from '../../build/dockerfile/clone.ts';
import type { Built } from '../../build/dockerfile/engine-build.ts';
import type { StartedStep, StepContext } from '../../build/runner/confinement.ts';
import type { ProjectBuild } from '../images/build.ts';
import { type ProjectImageBuild, withBases } from '../images/builds.ts';
import { dockerfileOf, inTree, readFacts } from '../images/stage.ts';
import { unescaped } from '../model.ts';
import { invalid } from '../read/config.ts';
import { labelsOf } from '../run/rewrite.ts';
import { obtainForPreview } from './pull.ts';

const INLINE_FILE = '.idunn-inline.Dockerfile';
/** The share of the machine's memory that each build command may use. */
const MEMORY_SHARE = 3 / 4;
const CLASSIC = 'For previews, the Dockerfile must also build with DOCKER_BUILDKIT=0.';

export interface PreviewBuild extends ProjectBuild, NonNullable<ComposeGrant['preview']> {
  readonly site: StepContext<ComposeGrant>;
}

export async function buildConfined(work: PreviewBuild, build: ProjectImageBuild): Promise<Outcome<Built>> {
  const { site, tree, loaded, network, signal } = work;
  const [{ section }, [service]] = [build, build.services];
  const facts = await readFacts(tree, section);
  const inline = section.dockerfile_inline;
  const [context, file] = [inTree(section.context), inline === undefined ? dockerfileOf(section) : INLINE_FILE];
  const further = { ...section.additional_contexts, ...withBases(loaded.model, build, facts).bases };
  if (context === null || file === null || Object.keys(further).length > 0) {
    const reason = `The build of ${service} needs a further context or another service’s image, which a preview lacks.`;
    return refused(invalid(reason, 'Use stages of one Dockerfile, and choose each with target.'));
  }
  const args = Object.entries(section.args ?? {}).flatMap(([name, value]) =>
    value === null ? [] : [[name, unescaped(value)] as const],
  );
  const stage = section.target ? { stage: section.target } : {};
  const dockerfile = { file, context: context || '.', args: Object.fromEntries(args), archive: '', ...stage };
  const request = { ...site.request, history: work.project, step: { ...site.request.step, dockerfile } };
  const isUnlimited = projectOf(work.project.launch)?.unenforcedLimits?.includes('memory');
  const grant: DockerfileGrant = {
    kind: 'dockerfile',
    allowedPrograms: {},
    environment: site.request.grant.environment,
    lockfile: null,
    // Allow every registry here, because `obtainForPreview` judges each image.
    registries: facts.images.flatMap((image) => imageName(image)?.registry ?? []),
    limits: { memoryBytes: isUnlimited ? null : Math.floor(MEMORY_SHARE * totalmem()), cpuMillis: null },
    network,
  };
  const uploads = new Map(loaded.uploads);
  if (inline !== undefined) uploads.set(INLINE_FILE, Buffer.from(unescaped(inline)));
  const built = await asClone({ tree, history: undefined, uses: [], uploads }, signal, () =>
    runBuild(work, { ...site, request, grant }),
  );
  if (built.ok) return built;
  // Replace the usual advice, which names Podman. Podman cannot run a Compose project.
  const forProject = (text: string): string => text.replace(wayToBuildKit(grant), CLASSIC);
  const reason = `The build of ${service} failed: ${forProject(built.refusal.reason)}`;
  return refused({ ...built.refusal, reason, remedy: forProject(built.refusal.remedy) });
}

async function runBuild(work: PreviewBuild, site: StepContext<DockerfileGrant>): Promise<Outcome<Built>> {
  const { engine, clock, timers, directories, fleet } = work.context;
  const images: Built[] = [];
  const surroundings: BuildSurroundings = {
    engine,
    clock,
    timers,
    uid: 0,
    stages: stagesDirectory(directories.cache),
    // The next daemon removes whatever is labelled as a copy.
    labels: labelsOf(fleet, { target: work.target, isCopy: true }),
    ended: () => {},
    obtain: (_, name) => obtainForPreview(work, name, work.privateImages),
    seal: async (_, built) => ok(images.push(built)),
  };
  const started = await startBuild(site, surroundings);
  if (!started.ok) return started;
  const failure = await followBuild(work, started.value);
  const [built] = images;
  return failure === null && built ? ok(built) : refused(refusal('step-failed', failure ?? 'It made no image.'));
}

/** Returns why the build failed, or `null`. */
async function followBuild({ signal, line }: PreviewBuild, step: StartedStep): Promise<string | null> {
  using _ = addAbortListener(signal, () => step.kill());
  step.child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    if (text.trim() !== '') line(text.trimEnd());
  });
  await step.exit;
  return (await step.cleared()).note;
}
