import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readCarried } from './carried.ts';
import { type PackagesOptions, required } from './context.ts';
import { filesOf, keepText } from './files.ts';
import { keptManifest, openManifest, PACKAGE_KEYS, type PackageManifest } from './manifest.ts';
import { receiveSecrets } from './secrets.ts';

/** Fetches a package's manifest, verifies it once, and stores it with its secrets and certificates. */
export async function fetchManifest(
  options: PackagesOptions,
  service: string,
  release: Digest,
): Promise<Outcome<PackageManifest>> {
  const { state } = options.context.directories;
  const kept = await keptManifest(state, service, release);
  if (kept !== null) return ok(kept);
  const key = PACKAGE_KEYS.manifest(service, release);
  const object = required(key, await options.bucket.get(key));
  if (!object.ok) return object;
  const text = Buffer.from(object.value.bytes).toString();
  const manifest = openManifest(text, service, release);
  if (!manifest.ok) return manifest;
  const received = await receiveSecrets(options, service);
  if (!received.ok) return received;
  // A reinstalled machine has a new key. The service's home then vouches for the package, under the region key.
  const isVouched = (await readCarried(state, service))?.bundle.packages.includes(release) === true;
  if (!isVouched && options.members().every((member) => member.key !== manifest.value.signer)) {
    return refused(refusal('package-damaged', `No member of the region signed the package ${release} of ${service}.`));
  }
  await keepText(filesOf(state, service).manifest(release), text);
  return manifest;
}
