import { join } from 'node:path';
import {
  type AnyPlan,
  type BindingDocument,
  type Directories,
  type Fleet,
  planDigest,
  type SealedRelease,
} from '@idunn/config';
import { type Clock, type Digest, type Outcome, ok, refusal, refused, type SigningKey } from '@idunn/kernel';
import { removeTree } from '../adapters/files.ts';
import { mayShareFiles } from '../adapters/install-files.ts';
import { createReleaseStore, fingerprintsDirectory, releaseDirectory } from '../adapters/release-store.ts';
import type { HostPort } from '../ports/host-port.ts';
import type { ToolPort } from '../ports/tool-port.ts';
import { abridged } from '../seal/long-lists.ts';
import { NOTHING_OBSERVED, signedProvenance } from '../seal/provenance.ts';
import { buildDigest, sealRelease } from '../seal/seal.ts';
import { changedInterpreter, hostInterpreters } from '../service/interpreters.ts';
import { orDiskRefusal } from '../service/work.ts';
import { stageId, stagePaths } from '../source/stage-paths.ts';
import { type Archive, ArchiveReader, BrokenArchive, packArchive } from './archive.ts';
import { holdDocuments, packDocuments } from './documents.ts';
import { relocatePlan, relocationQuestions } from './relocate.ts';
import { installCarriedTools } from './tools.ts';

/** A build that another machine sealed. */
export interface ArrivingBuild {
  readonly build: Digest;
  /** The provenance digest from the machine that built it. */
  readonly provenance: Digest;
  readonly archive: Archive;
}

/** Moves releases between machines as bytes, without the source. Calls for one target run one at a time. */
export interface ReleaseMover {
  /** Reads only the completion record. Returns `null` if the release is not on this machine. */
  record(release: Digest): Promise<SealedRelease | null>;
  /** Verifies a release against its record and returns its bytes. */
  pack(release: Digest): Promise<Outcome<Archive>>;
  /** Adapts another machine's plan to this one, and installs its languages. A refusal names what is lacking. */
  relocate(plan: AnyPlan, bound: BindingDocument): Promise<Outcome<AnyPlan>>;
  /** Whether this machine's interpreters and signer still match a plan. */
  fits(plan: AnyPlan): Promise<boolean>;
  /** `keep` is awaited before the first byte is installed, so garbage collection cannot delete the release. */
  seal(plan: AnyPlan, from: ArrivingBuild, keep: (release: Digest) => Promise<void>): Promise<Outcome<SealedRelease>>;
  discard(release: Digest): Promise<void>;
  /** The documents and signatures of an OCI package, as bytes for `holdDocuments` on another machine. */
  packDocuments(digest: Digest): Promise<Outcome<Uint8Array>>;
  holdDocuments(digest: Digest, release: Digest, packed: Uint8Array): Promise<Outcome<unknown>>;
}

export interface MoverOptions {
  readonly fleet: () => Fleet;
  readonly machine: string;
  readonly directories: Pick<Directories, 'cache' | 'releases'>;
  readonly host: HostPort;
  readonly tools: ToolPort;
  readonly key: SigningKey;
  readonly clock: Clock;
}

export function createReleaseMover(options: MoverOptions): ReleaseMover {
  const { fleet, machine, directories, host, tools, key, clock } = options;
  const scratchOf = (target: string): string => join(directories.cache, 'arriving', target);
  const fingerprints = fingerprintsDirectory(directories.cache);
  const storeOver = (stages: string) => createReleaseStore({ directory: directories.releases, stages, fingerprints });
  const releases = storeOver(directories.cache);

  const seal: ReleaseMover['seal'] = async (plan, { build, provenance: carried, archive }, keep) => {
    await using reader = new ArchiveReader(archive);
    const artifacts = await reader.list();
    if (buildDigest(plan, artifacts) !== build) throw new BrokenArchive('it holds another build');
    const provenance = signedProvenance(plan, artifacts, key, { ...NOTHING_OBSERVED, carried });
    const sealed = sealRelease(plan, artifacts, provenance, key.keyId);
    if (!sealed.ok) return sealed;
    const [scratch, stage] = [scratchOf(plan.target), stageId(plan.target, planDigest(plan))];
    await removeTree(scratch);
    await reader.unpack(stagePaths(scratch, stage).tree, artifacts);
    await keep(sealed.value.release);
    const specs = artifacts.map(({ id, kind }) => ({ id, kind, path: id }));
    const mayShare = mayShareFiles(plan);
    const installed = await storeOver(scratch).install(sealed.value, provenance, stage, specs, { mayShare });
    if (!installed.ok && installed.refusal.code === 'stage-mismatch') throw new BrokenArchive('a file differs');
    if (!installed.ok) return installed;
    await releases.remember(sealed.value.plan, sealed.value.release);
    if (plan.tools !== undefined) await tools.usedBy(sealed.value.release, plan.tools);
    return ok(abridged(sealed.value));
  };

  return {
    record: async (release) => (await releases.record?.(release)) ?? null,
    discard: (release) => releases.remove(release),
    packDocuments: (digest) => packDocuments(directories.releases, digest),
    holdDocuments: (...what) => holdDocuments({ releases: directories.releases, clock }, ...what),
    pack: (release) =>
      orDiskRefusal('Reading the release', async () => {
        const sealed = await releases.verify(release);
        const root = releaseDirectory(directories.releases, release);
        return sealed.ok ? ok(packArchive(root, sealed.value.artifacts)) : sealed;
      }),
    async relocate(plan, bound) {
      const installed = await installCarriedTools(tools, directories.releases, plan, bound.binding);
      if (!installed.ok) return installed;
      const relocation = { plan, bound, fleet: fleet(), machine };
      return relocatePlan(relocation, await host.look(relocationQuestions(relocation)));
    },
    async fits({ target, launch, signer }) {
      const interpreters = launch === undefined ? [] : hostInterpreters(launch).map(({ path }) => path);
      const nothing = { programs: [], secrets: [], directories: [], mounts: [], users: [] };
      const found = await host.look({ target, interpreters, ...nothing });
      const isSigner = found.signer.kind === 'seen' && found.signer.value.keyId === signer.keyId;
      return isSigner && (launch === undefined || changedInterpreter(launch, found.interpreters) === undefined);
    },
    seal: (plan, from, keep) =>
      orDiskRefusal(`Installing ${plan.target}`, async () => {
        try {
          return await seal(plan, from, keep);
        } catch (error) {
          if (!(error instanceof BrokenArchive)) throw error;
          const reason = `The build ${from.build} of ${plan.target} did not come as it was sealed: ${error.message}.`;
          return refused(refusal('package-damaged', reason));
        } finally {
          await removeTree(scratchOf(plan.target));
        }
      }),
  };
}
