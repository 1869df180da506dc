/** Source maps and precompressed copies share the name of their asset. */
const SIDE_ENDINGS = /(?:\.map)?(?:\.(?:gz|br))?$/;
/** Astro, SvelteKit and Next.js put only hashed files here. */
const ALWAYS = /(?:^|\/)(?:_astro|_app\/immutable|_next\/static)\//;
/** webpack, Parcel and Hugo. A date or a word such as `facade` is no hash. */
const HEXADECIMAL = /[-._](?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,128}(?:\.chunk|\.min)?\.\w+$/;
/** Vite, Rollup and esbuild, in their directories. Only Nuxt puts no name in front. */
const SHORT = /(?:^|\/)(?:_nuxt\/|(?:assets|_nuxt|chunks)\/.*[-.])([\w-]{8})\.\w+$/;
/** In one case, or of words and numbers: `v2-final`, `IMG_1234`, `SemiBold`, `Q3Report`. */
const WRITTEN = /^(?:[^A-Z]+|[^a-z]+|(?:[A-Z]?[a-z]{2,}|[A-Z]{2,}\b|[A-Za-z]?\d+x?|-)+)$/;
/** In the name of a feed, a record or a document, such digits are more often an id. */
const OF_BUILD = /\.(?:[cm]?js|css|wasm|woff2?|[ot]tf|png|jpe?g|gif|svg|webp|avif)$/;
const PAGE = /\.html?$/;

/**
 * Whether a path names its content. `surely` may be cached for ever. No deployment can take that back, so any doubt
 * makes it `perhaps`, which is kept after a flip and revalidated.
 */
export function hashedness(path: string): 'surely' | 'perhaps' | 'no' {
  const name = path.replace(SIDE_ENDINGS, '');
  if (PAGE.test(name)) return 'no';
  if (ALWAYS.test(name)) return 'surely';
  const short = SHORT.exec(name)?.[1]?.replaceAll('_', '-');
  const isHash = HEXADECIMAL.test(name) || (short !== undefined && !WRITTEN.test(short));
  if (isHash && OF_BUILD.test(name)) return 'surely';
  return isHash || short !== undefined ? 'perhaps' : 'no';
}
