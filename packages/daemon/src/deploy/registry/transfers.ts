import { type ReleasesApi, whyNotPermitted } from '@idunn/authority';
import type { PackageAnswer, PackageRequest } from '@idunn/client';
import { type AnyPlan, FALLBACK_RECIPE, parsePackageName, REPOSITORY_FORM } from '@idunn/config';
import { architecturesOf } from '@idunn/host';
import { type Digest, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import {
  makeReferrers,
  type OpenedPackage,
  orDiskRefusal,
  packRelease,
  pushPackage,
  sourceRequest,
  type TransferProgress,
} from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { admitBindings } from '../../core/fleet/admit-bindings.ts';
import { asRefused, whyMachineRefuses } from '../../hosts/machines/refusals.ts';
import { publishedImages } from '../../projects/outgoing-images.ts';
import { refusedToLeave } from '../preview-builds.ts';
import { builtLast } from '../verify/dossier.ts';

export type PackageTransfers = ReturnType<typeof packageTransfers>;

const invalid = (reason: string): Outcome<never> => refused(refusal('request-invalid', reason));

/** Packs, pushes and pulls packages. These actions write no record, so none of them admits a build. */
export function packageTransfers(context: DaemonContext, { packages, hosts, source }: Drivers, builds: ReleasesApi) {
  const key = context.authority.signingKey;

  /** A release does not keep its recipe, so that is read from the commit again. */
  async function recipeOf({ target, source: facts }: AnyPlan, signal: AbortSignal): Promise<Outcome<Buffer>> {
    // A Compose project has an empty one.
    if (facts.recipeDigest === digestBytes('')) return ok(Buffer.alloc(0));
    const bound = context.fleet.last.fleet.bindings.get(target);
    if (bound === undefined) return refused(refusal('target-unknown', `${target} has no valid binding.`));
    const request = sourceRequest(bound.binding, 'pinned-object', facts.commit);
    const recipePath = facts.recipePath === FALLBACK_RECIPE ? request.recipePath : facts.recipePath;
    const resolved = await source.resolve({ ...request, recipePath }, signal);
    if (!resolved.ok) return resolved;
    const bytes = Buffer.from(resolved.value.recipe, 'base64');
    if (digestBytes(bytes) === facts.recipeDigest) return ok(bytes);
    const remedy = `Run idunn up ${target}, and push that release.`;
    return refused(refusal('package-mismatch', `The recipe of ${target} has changed since it was built.`, { remedy }));
  }

  async function pack(target: string, repository: string, tenant: string | undefined, signal: AbortSignal) {
    const last = await builtLast(context.store, target);
    if (last === null) return refused(refusal('nothing-admitted', `${target} has no release that could be pushed.`));
    const { plan } = last;
    const barred = refusedToLeave(plan);
    if (barred !== null) return barred;
    const elsewhere = whyMachineRefuses(context, plan, 'push');
    if (elsewhere !== null) return refused(elsewhere);

    if (plan.package !== undefined) {
      const held = await packages.read(plan.package.digest);
      const isOtherTenant = held.ok && tenant !== undefined && tenant !== held.value.held.tenant;
      if (isOtherTenant) return invalid(`${target} runs a package, which is pushed as it is: its tenant cannot change`);
      if (!held.ok || hosts.hasFilesHere(plan.machine)) return held;
      // The agent fetched the layers itself, so the daemon has only the documents.
      const fetched = await packages.layers(plan.package.repository, held.value.held, signal, () => {});
      return fetched.ok ? held : fetched;
    }

    const sealed = await hosts.on(plan.machine).release.installed(last.release).catch(asRefused);
    if (!sealed.ok) return sealed;
    const recipe = await recipeOf(plan, signal);
    if (!recipe.ok) return recipe;
    const hasPlainTypes = context.fleet.last.fleet.registry?.plain_media_types ?? /^[^/]*gitlab/.test(repository);
    const order = { plan, release: sealed.value, recipe: recipe.value, key, repository, tenant, hasPlainTypes };
    const packed = await hosts.withFiles(plan, sealed.value, async (root) => {
      const images = await publishedImages(hosts, plan, root);
      if (!images.ok) return images;
      const architectures = await architecturesOf(plan, sealed.value, root);
      return packRelease(packages.store, { ...order, root, architectures, images: images.value }, signal);
    });
    return packed.ok ? packages.read(packed.value) : packed;
  }

  async function act(
    request: PackageRequest,
    signal: AbortSignal,
    tell: TransferProgress,
  ): Promise<Outcome<PackageAnswer>> {
    const name = parsePackageName(request.name);
    if (name === null) return invalid(`${request.name} names no repository, which is ${REPOSITORY_FORM}`);
    const { repository, tag, digest } = name;
    const reference = digest ?? tag;
    if (request.action !== 'pull' && digest !== null) return invalid('a push takes a tag, and makes the digest itself');

    let movedBytes = 0;
    const progress: TransferProgress = (update) => {
      movedBytes += update.movedBytes;
      tell(update);
    };
    const answer = ({ held, statement }: OpenedPackage, referrers = held.referrers.length) =>
      ok<PackageAnswer>({
        schema: 'idunn.package/v1',
        repository,
        tag: digest === null ? tag : null,
        digest: held.digest,
        build: statement.build,
        commit: statement.content.source.commit,
        tenant: held.tenant ?? null,
        architectures: [...(held.layout.architectures ?? [])],
        referrers,
        bytes: held.layout.artifacts.reduce((sum, { size }) => sum + size, 0),
        movedBytes,
      });

    // Reload, so that the current [registry] settings apply.
    const reading = await admitBindings(context, request.action === 'pack' ? request.target : undefined);
    if (!reading.ok) return reading;
    // Free space before a transfer. A push needs none, because the preceding `pack` already did this.
    if (request.action !== 'push') await packages.store.sweep();
    if (request.action === 'pack') {
      const packed = await pack(request.target, repository, request.tenant, signal);
      return packed.ok ? answer(packed.value) : packed;
    }

    if (request.action === 'pull') {
      if (reference === null) return invalid('a pull needs REPOSITORY@DIGEST or REPOSITORY:TAG');
      const opened = await packages.documents(repository, reference, signal, progress);
      if (!opened.ok) return opened;
      await packages.store.usedByReleasesOf(opened.value.held.digest, opened.value.statement.build);
      const pulled = await packages.layers(repository, opened.value.held, signal, progress);
      return pulled.ok ? answer(opened.value) : pulled;
    }

    const opened = await packages.read(request.digest as Digest);
    if (!opened.ok) return opened;
    const { held, statement } = opened.value;
    // Refuse a barred build: a push signs it, and other fleets do not learn of this fleet's revocations.
    const barred = whyNotPermitted(builds, statement.build, 'deploy');
    if (barred !== null) return refused(barred);
    const ownReferrers = makeReferrers(
      held.digest,
      key,
      request.sbom === undefined ? undefined : Buffer.from(request.sbom, 'base64'),
    );
    if (!ownReferrers.ok) return ownReferrers;
    const given = request.referrers.map((referrer) => ({ ...referrer, bytes: Buffer.from(referrer.bytes, 'base64') }));
    const all = [...held.referrers, ...ownReferrers.value, ...given];
    const referrers = [...new Map(all.map((referrer) => [digestBytes(referrer.bytes), referrer])).values()];
    const deps = { store: packages.store, registry: await packages.open(repository, 'push', signal), progress };
    const pushed = await pushPackage(deps, held, { tag, referrers });
    return pushed.ok ? answer(opened.value, referrers.length) : pushed;
  }

  return (...args: Parameters<typeof act>) => orDiskRefusal('Keeping the package', () => act(...args));
}
