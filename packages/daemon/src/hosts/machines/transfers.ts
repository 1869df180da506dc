import { existsSync } from 'node:fs';
import { type AnyPlan, launchHas, namedBuild, type SealedRelease } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { RemotePorts, UploadKind } from '@idunn/machine';
import {
  type BuildShelf,
  forgetUploads,
  orDiskRefusal,
  packExport,
  type ReleaseProgress,
  uploadedFile,
  withArrivedRelease,
} from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { type CommitSource, packerOf, sendSubmodules } from './commits.ts';
import { tooOldFor } from './too-old.ts';

/** Where the daemon keeps what it may have to upload. */
export interface UploadSources {
  readonly source: CommitSource;
  readonly builds: Pick<BuildShelf, 'directoryOf' | 'forget'>;
}

export type Transfers = ReturnType<typeof transfersTo>;

/** Moves builds and their inputs between the daemon and one agent. */
export function transfersTo(context: DaemonContext, { source, builds }: UploadSources, remote: RemotePorts) {
  const { cache } = context.directories;
  const uploadsOf = ({ target, prebuilt }: AnyPlan) =>
    (prebuilt?.artifacts ?? []).flatMap(({ id, url, sha256 }) =>
      url === null ? { id, sha256, file: uploadedFile(cache, target, sha256) } : [],
    );

  async function upload(plan: AnyPlan, signal: AbortSignal, progress: ReleaseProgress): Promise<Outcome<unknown>> {
    const { target, machine, source: facts } = plan;
    const { transfers } = remote;
    // This fleet exported a promoted build itself, so its own key is the builder's.
    const builders = plan.promoted
      ? [context.authority.record.publicKey]
      : (context.fleet.last.fleet.bindings.get(target)?.binding.source.builders ?? []);
    const build = builders.length === 0 ? null : namedBuild(plan);
    const buildDirectory = build === null ? null : await builds.directoryOf(build);
    const [packCommit, files] = [await packerOf(context, source, plan), uploadsOf(plan)];
    // Such a build takes unchanged images from the last release, so the agent must learn which that is.
    const keepsImages = launchHas(plan.launch, 'keeps-images');
    if (!keepsImages && packCommit === null && files.length === 0 && buildDirectory === null) return ok(null);
    if (transfers === undefined) return refused(tooOldFor(plan.machine, 'uploads'));

    const last = await builtLast(context.store, target);
    const served = last?.plan.machine === machine ? { plan: last.plan, release: last.release } : null;
    const onAgent = await transfers.prepare(plan, served);
    if (!onAgent.ok) return onAgent;
    const { commits, artifacts, hasBuild } = onAgent.value;
    const send = (name: string, what: UploadKind, bytes: AsyncIterable<Uint8Array>) => {
      progress({ step: 'upload', text: `sending ${name} to ${machine}` });
      return transfers.upload(plan, what, bytes, signal);
    };

    const sendOne = (commit: string, pack: AsyncIterable<Uint8Array>) =>
      send(commit, { kind: 'submodule', commit }, pack);
    const submodules = await sendSubmodules(source, plan, commits, sendOne, signal);
    if (!submodules.ok) return submodules;
    if (packCommit !== null && commits[0] !== facts.commit) {
      const wanted = { target, commit: facts.commit, known: commits };
      const sent = await packCommit(
        wanted,
        (pack, tags) =>
          send(facts.commit, { kind: 'commit', ...(launchHas(plan.launch, 'builds-from-history') && { tags }) }, pack),
        signal,
      );
      if (!sent.ok) return sent;
    }

    // If neither machine has a file, the agent takes it from the last release, or refuses.
    for (const { id, sha256, file } of files) {
      if (artifacts.includes(sha256) || !existsSync(file)) continue;
      const sent = await send(`the artifact ${id}`, { kind: 'artifact' }, fileChunks(file));
      if (!sent.ok) return sent;
    }

    if (buildDirectory === null || hasBuild) return ok(null);
    const packed = await packExport(buildDirectory);
    if (!packed.ok) return packed;
    const { archive, ...documents } = packed.value;
    return send(`the build ${build}`, { kind: 'build', ...documents, builders }, archive);
  }

  return {
    /** Sends what the plan needs, the agent lacks, and only the daemon has. It is safe to repeat. */
    upload: (...args: Parameters<typeof upload>) =>
      orDiskRefusal(`Reading the uploads of ${args[0].target}`, () => upload(...args)),
    /** Deletes the daemon's copies of the uploaded files, once a release holds them. */
    async forget(plan: AnyPlan): Promise<void> {
      await forgetUploads(cache, plan);
      if (plan.promoted !== undefined) await builds.forget?.(plan.promoted.build);
    },
    async download<T>(plan: AnyPlan, release: SealedRelease, use: (root: string) => Promise<Outcome<T>>) {
      const archive =
        (await remote.transfers?.download(plan.target, release.release)) ?? refused(tooOldFor(plan.machine, 'exports'));
      if (!archive.ok) return archive;
      const [{ ids }, key] = [context.machine, context.authority.signingKey];
      return withArrivedRelease({ cache, ids, key, plan, release, archive: archive.value }, use);
    },
  };
}
