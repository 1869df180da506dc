import { type Digest, isDigest } from '@idunn/kernel';

const HOST = String.raw`(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+|[a-z0-9-]+(?=:)|\[[0-9a-f:]+\])(?::[1-9]\d{0,4})?`;
const PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const TAG = String.raw`\w[\w.-]{0,127}`;
const REPOSITORY = new RegExp(`^${HOST}(?:/${PART})+$`);
const REFERENCE = new RegExp(`^(?<repository>.+?)(?::(?<tag>${TAG}))?(?:@(?<digest>.*))?$`);

export const TAG_PATTERN = new RegExp(`^${TAG}$`);
export const REGISTRY_HOST_PATTERN = new RegExp(`^${HOST}$`);
export const REPOSITORY_FORM = 'HOST/NAME in lower case, such as registry.example.org/acme/web';

/** The grammar of the OCI distribution specification. The host is never implied. */
export const isRepository = (text: string): boolean =>
  text.length <= 255 && REPOSITORY.test(text) && URL.canParse(`https://${text}`);

export interface PackageName {
  readonly repository: string;
  readonly tag: string | null;
  readonly digest: Digest | null;
}

/** `REPOSITORY[:TAG][@DIGEST]`; `null` for any other text. */
export function parsePackageName(text: string): PackageName | null {
  const { repository = '', tag = null, digest = null } = REFERENCE.exec(text)?.groups ?? {};
  return isRepository(repository) && (digest === null || isDigest(digest)) ? { repository, tag, digest } : null;
}

export const IMAGE_FORM = 'an image such as nginx, acme/wiki:4 or ghcr.io/acme/wiki:4, in lower case';

/** Like `parsePackageName`, but the registry defaults to Docker Hub, and without a digest the tag to `latest`. */
export function parseImageName(text: string): PackageName | null {
  const full = /^(?:localhost|[^/]*[.:][^/]*)\//.test(text) ? text : `docker.io/${text}`;
  const name = parsePackageName(full.replace(/^(?:index\.)?docker\.io\/(?=[^/]+$)/, 'docker.io/library/'));
  return name?.digest === null ? { ...name, tag: name.tag ?? 'latest' } : name;
}
