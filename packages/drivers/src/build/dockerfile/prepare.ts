// Checks a Dockerfile against the binding's grants, gets its base images, rewrites it and chooses the builder.
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import type { DockerfileGrant } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { DockerfileFault, readDockerfile } from '@idunn/kernel/dockerfile';
import { targetOf } from '@idunn/release';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { egressEnvironment } from '../bubblewrap/egress/inside.ts';
import type { StepContext } from '../runner/confinement.ts';
import { type BaseImage, grantedImages, obtainBase, obtainFrontend, type Pulling } from './base-images.ts';
import { type Builder, type BuildOrder, builderFor, networkOf, preferredBuilder } from './builder.ts';
import type { ContextUse } from './clone.ts';
import { ignoringOf, inTree, textInTree } from './context.ts';
import { factsOf, gitPathsOf } from './facts.ts';
import { NeedsNetwork } from './flags.ts';
import { BUILD_LABEL, builtName, layerKey, layerOwner, NO_PROJECT, shortHash, wasBuiltWith } from './layers.ts';
import { rewrite } from './rewrite.ts';

export const GRANT_NETWORK = 'write network = "host" under [runner.dockerfile] in the binding';

export interface PreparedBuild {
  readonly builder: Builder;
  readonly order: BuildOrder;
  readonly use: ContextUse;
  /** Whether this is Docker before version 23. It has no here-documents, and today's plugins may refuse it. */
  readonly isOldDocker: boolean;
  /** The value of `BUILD_LABEL` on every layer of the target. */
  readonly owner: string;
  /** The images that the build uses, each as `REPOSITORY@sha256:…`. */
  readonly images: readonly string[];
}

export interface BuildMachine {
  readonly engine: ContainerEngine;
  readonly stages: string;
  /** Reads the machine's logins. */
  readonly login?: Pulling['login'] | undefined;
  /** Replaces `obtainBase`, for a caller with stricter rules. */
  readonly obtain?: typeof obtainBase;
}

const OLD_DOCKER = /^Docker (?:1\d|20)\./;
/** In these versions of Podman, a mount can escape the build by a link or a write: CVE-2024-1753, CVE-2024-11218. */
const OLD_PODMAN = /^Podman (?:[0-4]\.|5\.[0-2]\.|5\.3\.[01]\b)/;

export async function prepareBuild(
  context: StepContext<DockerfileGrant>,
  machine: BuildMachine,
): Promise<Outcome<PreparedBuild>> {
  try {
    return await prepare(context, machine);
  } catch (error) {
    if (!(error instanceof DockerfileFault)) throw error;
    const reason = `${context.request.step.dockerfile?.file}:${error.line}: ${error.message}.`;
    if (!(error instanceof NeedsNetwork)) return refused(refusal('dockerfile-unusable', reason));
    const remedy = context.request.previewOf
      ? 'A preview never has that network. Download in a plain RUN.'
      : `To allow it, ${GRANT_NETWORK}.`;
    return refused(refusal('dockerfile-not-granted', reason, { remedy }));
  }
}

async function prepare(
  { request, grant, tree, signal, line }: StepContext<DockerfileGrant>,
  { engine, stages, login, obtain = obtainBase }: BuildMachine,
): Promise<Outcome<PreparedBuild>> {
  const build = request.step.dockerfile;
  if (build === undefined) throw new TypeError('a step without a Dockerfile');
  const [source, contextDirectory] = [await textInTree(tree, build.file), await inTree(tree, build.context)];
  if (source === null || contextDirectory === null) {
    const missing = source === null ? `file ${build.file}` : `directory ${build.context}`;
    const remedy = 'Commit it, or correct service.image in the recipe. Its paths begin at the top of the repository.';
    return refused(refusal('dockerfile-unusable', `The commit has no ${missing}.`, { remedy }));
  }

  const args = new Map(Object.entries({ ...build.args, ...grant.environment }));
  const dockerfile = readDockerfile(source, { stage: build.stage, args, architecture: process.arch });
  const granted = grantedImages(dockerfile, build.file, grant.registries);
  if (!granted.ok) return granted;

  const described = await engine.describe();
  if (!described.ok) return described;
  const [engineName, target, isPreview] = [described.value, targetOf(request.stage), request.previewOf !== undefined];
  const isPodman = engineName.startsWith('Podman');
  const preferred = preferredBuilder(grant, { isPodman, isPreview });
  const owner = layerOwner(stages, target);
  const cacheScope = shortHash(`${owner}/${request.cacheClearedBy ?? ''}`);
  const cacheLabel = shortHash(`${await layerKey(stages, target)}/${cacheScope}`);
  const labels = { [BUILD_LABEL]: owner, 'idunn.cache': cacheLabel, ...(isPreview && NO_PROJECT) };

  // `cacheClearedBy` stays in every plan after a `--no-cache`. Only the first such build should pull newer images.
  const [clearedBy] = request.cacheClearedBy?.split('+') ?? [];
  const isCleared = Boolean(clearedBy) && !(await wasBuiltWith(engine, owner, cacheLabel));
  const pulling: Pulling = {
    looksForNewer: preferred !== 'buildkit' || !build.followsDocker || isCleared,
    // I11: a preview or a tenant must not pull with the operator's logins.
    login: (!isPreview && request.tenant === undefined && login) || (async () => null),
    signal: AbortSignal.any([signal, AbortSignal.timeout(request.step.timeoutMs)]),
    line,
  };
  const images = new Map<string, BaseImage>();
  for (const name of granted.value) {
    const pulled = await obtain(engine, name, pulling);
    if (signal.aborted) return refused(refusal('work-aborted', 'The build was withdrawn.'));
    if (!pulled.ok) return pulled;
    images.set(name.reference, pulled.value);
  }
  const frontend =
    preferred === 'buildkit' ? await obtainFrontend(engine, dockerfile, grant.registries, pulling) : null;

  const isOldDocker = OLD_DOCKER.test(engineName);
  const hasHostNetwork = grant.network === 'host';
  const given = new Map(Object.entries(grant.environment));
  const egress =
    grant.network === null || grant.network === 'host' ? {} : egressEnvironment(grant.network, grant.environment);
  const hasNoLink = (path: string): boolean => existsSync(path) && realpathSync(path) === path;
  const preview = isPreview && {
    preview: {
      variables: Object.keys(egress).filter((name) => !/^[a-z]+_proxy$/i.test(name)),
      ...(OLD_PODMAN.test(engineName) && {
        isSafeSource: (path: string) => hasNoLink(resolve(contextDirectory, `./${path}`)),
      }),
    },
  };
  const rewritten = rewrite(dockerfile, {
    images,
    args,
    given,
    labels,
    cacheScope,
    hasHostNetwork,
    builder: preferred,
    frontend,
    keepsLinks: build.followsDocker === true && preferred === 'buildkit' && !isOldDocker,
    hasHeredocs: preferred === 'buildkit' && (frontend !== null || !isOldDocker),
    ...preview,
  });

  const builder = builderFor(rewritten.text, preferred, grant);
  if (!builder.ok) return builder;
  const security = isPodman ? null : await engine.knownSecurity();
  if (security?.ok === false) return security;
  const rules = await ignoringOf(tree, build.file, build.context);
  if (!rules.ok) return rules;

  // Always pass the proxy variables. Docker and Podman give them to every command, even without an ARG.
  const proxies = Object.entries(grant.environment).filter(([name]) => /_proxy$/i.test(name));
  const facts = factsOf(source, build.stage, args);
  return ok({
    builder: builder.value,
    order: {
      target,
      name: builtName(owner),
      directory: contextDirectory,
      rules: rules.value,
      files: rewritten.files,
      dockerfile: rewritten.text,
      args: { ...Object.fromEntries([...proxies, ...rewritten.args]), ...egress },
      secrets: rewritten.secrets,
      network: networkOf(grant, security !== null && security.value.remap !== null),
    },
    use: {
      context: build.context,
      dockerfile: build.file,
      facts: build.followsDocker ? facts : { ...facts, reads: gitPathsOf(dockerfile) },
    },
    isOldDocker,
    owner,
    images: [...new Set([...[...images.values()].map(({ pinned }) => pinned), ...(frontend ? [frontend] : [])])],
  });
}
