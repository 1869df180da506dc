import { readFile, unlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { SitePort, SiteRelease } from '@idunn/authority';
import type { SealedArtifact, StaticPlan } from '@idunn/config';
import {
  absent,
  type Clock,
  digestBytes,
  isErrno,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  Turns,
  unknown,
} from '@idunn/kernel';
import {
  artifactDifference,
  type DigestMemo,
  readReleaseRecord,
  releaseDirectory,
  syncPath,
  withAllFiles,
} from '@idunn/release';
import { removeEmpty } from '@idunn/system/files';
import { checkPlaces, makeOpen, makeRelease } from './directories.ts';
import { flipTo, ownManifest, readCarry, readLink } from './link.ts';
import { questionsOnHostSettings } from './netlify.ts';
import { pruneReleases } from './prune.ts';
import type { SiteRoutes } from './routes.ts';
import { siteWarnings } from './warnings.ts';

export interface SiteDriverOptions {
  /** The fleet's directory of sealed releases. */
  readonly releases: string;
  readonly routes: Pick<SiteRoutes, 'routeOf' | 'check' | 'serve' | 'served' | 'withdraw'>;
  readonly digests: DigestMemo;
  readonly clock: Clock;
}

const directoryOf = ({ id, plan }: SiteRelease): string => resolve(plan.site.releaseRoot, id);

export function createSiteDriver({ releases, routes, digests, clock }: SiteDriverOptions): SitePort {
  const turns = new Turns();

  const inTurn = <T>(plan: StaticPlan, act: () => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    turns.take(plan.target, async () => {
      try {
        const trusted = await checkPlaces(plan);
        return trusted.ok ? await act() : trusted;
      } catch (error) {
        if (error instanceof TypeError) throw error;
        return refused(refusal('site-files-unusable', `The files of ${plan.target}: ${messageOf(error)}.`));
      }
    });

  async function sealed({ plan, release }: SiteRelease): Promise<Outcome<SealedArtifact>> {
    const text = await readFile(join(releaseDirectory(releases, release), 'release.json'), 'utf8').catch(
      (error: unknown) => (isErrno(error, 'ENOENT') ? null : Promise.reject(error)),
    );
    if (text === null) return refused(refusal('release-missing', `The release ${release} is not installed.`));
    const read = readReleaseRecord(text);
    const record = read && (await withAllFiles(releaseDirectory(releases, release), read));
    const artifact = record?.artifacts.find(({ id }) => id === plan.site.artifact);
    if (record?.release === release && artifact !== undefined) return ok(artifact);
    return refused(refusal('release-altered', `The record of the release ${release} is not what was sealed.`));
  }

  return {
    async link(plan) {
      try {
        const link = readLink(plan);
        if (link === null) return absent;
        return seen(link.kind === 'foreign' ? link : { kind: 'release', id: basename(link.directory) });
      } catch (error) {
        return unknown(messageOf(error));
      }
    },
    install: (site, signal) =>
      inTurn(site.plan, async () => {
        const [{ plan }, directory] = [site, directoryOf(site)];
        await makeOpen(dirname(directory));
        await makeOpen(dirname(plan.site.currentLink));
        if (ownManifest(plan, directory) === null) {
          const artifact = await sealed(site);
          if (!artifact.ok) return artifact;
          const path = join(releaseDirectory(releases, site.release), artifact.value.id);
          const made = await makeRelease(plan, directory, { path, artifact: artifact.value, digests }, signal);
          if (!made.ok) return made;
        }
        await syncPath(`${dirname(directory)}/.`);
        return ok('installed');
      }),
    check: (site) =>
      inTurn(site.plan, async () => {
        const [{ plan }, directory] = [site, directoryOf(site)];
        const artifact = await sealed(site);
        if (!artifact.ok) return artifact;
        const root = join(directory, artifact.value.id);
        const difference =
          ownManifest(plan, directory) === null
            ? 'it is missing'
            : await artifactDifference(root, artifact.value, digests);
        if (difference !== null) {
          return refused(refusal('site-directory-altered', `${directory} is not what was sealed: ${difference}.`));
        }
        const carry = plan.site.carry === null ? null : await readCarry(plan.site.carry.source);
        if (carry?.ok === false) return carry;
        const free = await routes.check(plan, directory);
        if (!free.ok) return free;
        const warnings = siteWarnings(plan, root, artifact.value.files);
        const questions = await questionsOnHostSettings(plan, root, artifact.value.files);
        return ok({
          carry: carry === null ? null : digestBytes(carry.value),
          ...(warnings.length > 0 && { warnings }),
          ...(questions.length > 0 && { questions }),
        });
      }),
    flip: (site) =>
      inTurn(site.plan, async () => {
        await makeOpen(dirname(site.plan.site.currentLink));
        const flipped = await flipTo(site.plan, directoryOf(site), clock.wallMs());
        return flipped.ok ? ok({ carried: flipped.value }) : flipped;
      }),
    serve: (plan) => routes.serve(plan),
    served: (plan) => routes.served(plan),
    isRouted: async (target) => routes.routeOf(target) !== null,
    async withdraw(target, plan) {
      const withdrawn = await routes.withdraw(target);
      if (!withdrawn.ok || plan === null) return withdrawn;
      return inTurn(plan, async () => {
        if (readLink(plan)?.kind !== 'release') return withdrawn;
        await unlink(plan.site.currentLink);
        await syncPath(`${dirname(plan.site.currentLink)}/.`);
        return withdrawn;
      });
    },
    prune: (plan, keep) =>
      inTurn(plan, async () => {
        await pruneReleases(plan, keep, clock.wallMs());
        // Remove only Idunn's default directories. A directory that the operator named stays.
        const { releaseRoot } = plan.site;
        if (keep.length === 0 && dirname(releaseRoot) === join(releases, 'sites', plan.target)) {
          for (const empty of [releaseRoot, dirname(releaseRoot)]) await removeEmpty(empty);
        }
        return ok('pruned');
      }),
  };
}
