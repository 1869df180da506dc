/** Source maps and precompressed copies share the name of their asset. */
const SIDE_ENDINGS = /(?:\.map)?(?:\.(?:gz|br))?$/;
const PAGE = /\.html?$/;
/** Astro, SvelteKit and Next.js put only hashed files here. Next.js also has a directory with its random build id. */
const HASHED_DIRECTORY = /(?:^|\/)(?:_astro|_app\/immutable|_next\/static\/(?:chunks|css|media|[\w-]{21}))\//;
/** An image that Hugo has processed. */
const HUGO_IMAGE = /_hu_?[0-9a-f]{14,}[^/]*$/;
/** A hexadecimal hash, as of webpack, Parcel and Hugo. It needs a digit and a letter, unlike a date or `facade`. */
const HEXADECIMAL = /[-._](?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,128}(?:\.chunk|\.min|\.bundle)?\.\w+$/;
/** A name that is only a hash. It must have webpack's length of 20, because other such names are usually ids. */
const BARE_HASH = /(?:^|\/)(?=\d*[a-f])[0-9a-f]{20}\.\w+$/;
const NEXT_STATIC = /(?:^|\/)_next\/static\//;
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/;
/** The 8-character hash of Vite, Rollup and esbuild, in their directories. Only Nuxt puts no name before it. */
const EIGHT_CHARACTER_HASH = /(?:^|\/)(?:_nuxt\/|(?:assets|_nuxt|chunks)\/.*[-.])([\w-]{8})\.\w+$/;
/**
 * Names that look written by a person: in a single case, or made of words and numbers, such as `v2-final`, `IMG_1234`,
 * `SemiBold`, `Q3Report`, `DOMUtils`.
 */
const HAND_WRITTEN = /^(?:[^A-Z]+|[^a-z]+|(?:[A-Z]?[a-z]{2,}|[A-Z]{2,}(?:\b|(?=[A-Z][a-z]{3}))|[A-Za-z]?\d+x?|-)+)$/;
/** Three letters with a vowel, as in `iPhone15` and `macOSBig`. */
const SYLLABLE = /(?=.{0,2}[aeiouAEIOU])[A-Za-z][a-z]{2}/;
/** Three out of four Rollup hashes start this way, because their first character holds only two bits. */
const ROLLUP_START = /^[B-D]/;
const FORMS = [HASHED_DIRECTORY, NEXT_STATIC, HUGO_IMAGE, HEXADECIMAL, BARE_HASH, EIGHT_CHARACTER_HASH];
const CODE = /\.(?:[cm]?js|css)$/;

/** Whether a name may hold a hash. Such a file is still served for a while after the flip that dropped it. */
export function mayBeHashed(path: string): boolean {
  const name = path.replace(SIDE_ENDINGS, '');
  return !PAGE.test(name) && FORMS.some((form) => form.test(name));
}

/**
 * Whether the path alone shows that a bundler named the file after its content. Bundlers hash scripts and style sheets
 * before their last changes, so those hashes cannot be computed again. For other files see `hashedByContent`.
 */
export function isHashedByName(path: string): boolean {
  if (PAGE.test(path) || path.endsWith('.map')) return false;
  if (HASHED_DIRECTORY.test(path) || HUGO_IMAGE.test(path)) return true;
  if (!CODE.test(path) || UUID.test(path)) return false;
  if (HEXADECIMAL.test(path) || BARE_HASH.test(path)) return true;
  const candidate = EIGHT_CHARACTER_HASH.exec(path)?.[1]?.replaceAll('_', '-');
  // Eight characters may also be a word, so they count as a hash only if they look random.
  return (
    candidate !== undefined &&
    !HAND_WRITTEN.test(candidate) &&
    (ROLLUP_START.test(candidate) || !SYLLABLE.test(candidate))
  );
}
