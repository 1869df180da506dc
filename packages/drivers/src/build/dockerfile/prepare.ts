import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { DockerfileFault, readDockerfile } from '@idunn/kernel/dockerfile';
import { type DockerfileGrant, targetOf } from '@idunn/release';
import { tarOf } from '@idunn/release/tar';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { egressEnvironment } from '../bubblewrap/egress/inside.ts';
import type { StepContext } from '../runner/confinement.ts';
import { type BaseImage, grantedImages, pullBase } from './base-images.ts';
import { addDirectory, addDockerfile, ignoringOf, inTree, textInTree } from './context.ts';
import { NeedsNetwork } from './flags.ts';
import { BUILD_LABEL, layerKey, layerOwner, shortHash } from './layers.ts';
import { rewrite } from './rewrite.ts';

export const GRANT_NETWORK = 'write network = "host" under [runner.dockerfile] in the binding';

/** A build that has passed the binding's grants, with its base images in the engine. */
export interface PreparedBuild {
  readonly context: () => Readable;
  readonly args: Readonly<Record<string, string>>;
  /** The values of the secret mounts, by id. */
  readonly secrets: ReadonlyMap<string, string>;
  /** The value of `BUILD_LABEL` on every layer of the target. */
  readonly owner: string;
  /** Each `REPOSITORY@sha256:…`. */
  readonly images: readonly string[];
  /** The first flag that Docker's older builder lacks. */
  readonly modern: string | null;
}

export const secretFile = (at: number): string => `.idunn-secret-${at}`;

/** Its mounts can lead out of the build, by a link or a write: CVE-2024-1753 and CVE-2024-11218. */
const OLD_PODMAN = /^Podman (?:[0-4]\.|5\.[0-2]\.|5\.3\.[01]\b)/;

export async function prepareBuild(
  engine: ContainerEngine,
  site: StepContext<DockerfileGrant>,
  stages: string,
  engineName: string,
): Promise<Outcome<PreparedBuild>> {
  try {
    return await prepare(engine, site, stages, engineName);
  } catch (error) {
    if (!(error instanceof DockerfileFault)) throw error;
    const reason = `${site.request.step.dockerfile?.file}:${error.line}: ${error.message}.`;
    if (!(error instanceof NeedsNetwork)) return refused(refusal('dockerfile-unusable', reason));
    const remedy = site.request.previewOf
      ? 'A preview never has that network. Download in a plain RUN.'
      : `To allow it, ${GRANT_NETWORK}.`;
    return refused(refusal('dockerfile-not-granted', reason, { remedy }));
  }
}

async function prepare(
  engine: ContainerEngine,
  { request, grant, tree, signal, line }: StepContext<DockerfileGrant>,
  stages: string,
  engineName: string,
): Promise<Outcome<PreparedBuild>> {
  const build = request.step.dockerfile;
  if (build === undefined) throw new TypeError('a step without a Dockerfile');
  const [source, top] = [await textInTree(tree, build.file), await inTree(tree, build.context)];
  if (source === null || top === null) {
    const missing = source === null ? `file ${build.file}` : `directory ${build.context}`;
    const remedy = 'Commit it, or correct service.image in the recipe. Its paths begin at the top of the repository.';
    return refused(refusal('dockerfile-unusable', `The commit has no ${missing}.`, { remedy }));
  }
  const args = new Map(Object.entries({ ...build.args, ...grant.environment }));
  const dockerfile = readDockerfile(source, { stage: build.stage, args, architecture: process.arch });
  const granted = grantedImages(dockerfile, build.file, grant.registries);
  if (!granted.ok) return granted;
  const images = new Map<string, BaseImage>();
  const patience = AbortSignal.any([signal, AbortSignal.timeout(request.step.timeoutMs)]);
  for (const name of granted.value) {
    line(`pulling ${name.reference}`);
    const pulled = await pullBase(engine, name, patience, line);
    if (signal.aborted) return refused(refusal('work-aborted', 'The build was withdrawn.'));
    if (!pulled.ok) return pulled;
    images.set(name.reference, pulled.value);
  }
  const [target, isPodman] = [targetOf(request.stage), engineName.startsWith('Podman')];
  const owner = layerOwner(stages, target);
  const cacheScope = shortHash(`${owner}/${request.cacheClearedBy ?? ''}`);
  const history = shortHash(`${await layerKey(stages, target)}/${cacheScope}`);
  const labels = { [BUILD_LABEL]: owner, 'idunn.cache': history };
  const hasHostNetwork = grant.network === 'host';
  const given = new Map(Object.entries(grant.environment));
  const egress =
    grant.network === null || grant.network === 'host' ? {} : egressEnvironment(grant.network, grant.environment);
  const hasNoLink = (path: string): boolean => existsSync(path) && realpathSync(path) === path;
  const preview = request.previewOf !== undefined && {
    preview: {
      variables: Object.keys(egress).filter((name) => !/^[a-z]+_proxy$/i.test(name)),
      ...(OLD_PODMAN.test(engineName) && { isSafeSource: (path: string) => hasNoLink(resolve(top, `./${path}`)) }),
    },
  };
  const rewritten = rewrite(dockerfile, {
    images,
    args,
    given,
    labels,
    cacheScope,
    hasHostNetwork,
    isPodman,
    ...preview,
  });
  const rules = await ignoringOf(tree, build.file, build.context);
  if (!rules.ok) return rules;
  // The engines give a proxy's address to every command, without an ARG.
  const proxies = Object.entries(grant.environment).filter(([name]) => /_proxy$/i.test(name));
  return ok({
    context: () =>
      tarOf(async (add) => {
        await addDirectory(add, top, rules.value);
        for (const [name, text] of rewritten.files) await add({ name }, text);
        // Podman moves these out of the context before it builds.
        for (const [at, value] of [...(isPodman ? rewritten.secrets.values() : [])].entries()) {
          await add({ name: secretFile(at), mode: 0o600 }, value);
        }
        await addDockerfile(add, rewritten.text);
      }),
    args: { ...Object.fromEntries([...proxies, ...rewritten.args]), ...egress },
    secrets: rewritten.secrets,
    owner,
    images: [...new Set([...images.values()].map(({ pinned }) => pinned))],
    modern: /^\w+(?: --\S+)*? (--(?:mount|network|chmod|parents|exclude|checksum))/m.exec(rewritten.text)?.[1] ?? null,
  });
}
