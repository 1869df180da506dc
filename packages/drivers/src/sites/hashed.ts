/** SealedTree maps and precompressed copies share the name of their asset. */
const SIDE_ENDINGS = /(?:\.map)?(?:\.(?:gz|br))?$/;
/** Astro, SvelteKit and Next.js put only hashed files here. */
const ALWAYS = /(?:^|\/)(?:_astro|_app\/immutable|_next\/static)\//;
/** webpack, Parcel and Hugo. A date or a word such as `facade` is no hash. */
const HEXADECIMAL = /[-._](?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,128}(?:\.chunk|\.min)?\.\w+$/;
/** Vite, Rollup and esbuild, in their directories. */
const SHORT = /(?:^|\/)(?:assets|_nuxt|chunks)\/(?:.*[-./])?([\w-]{8})\.\w+$/;
/** `original`, `SemiBold`, `1024x768`, `icon-192`. */
const WORDS = /^(?:[A-Z]?[a-z]{3,}|\d+x?|[-_])+$/;
const PAGE = /\.html?$/;

/**
 * Whether a path names its content. `surely` may be cached for ever. `perhaps` has the shape of a hash and reads like a
 * word: it is kept after a flip, and revalidated.
 */
export function hashedness(path: string): 'surely' | 'perhaps' | 'no' {
  const name = path.replace(SIDE_ENDINGS, '');
  if (PAGE.test(name)) return 'no';
  if (ALWAYS.test(name) || HEXADECIMAL.test(name)) return 'surely';
  const hash = SHORT.exec(name)?.[1];
  if (hash === undefined) return 'no';
  return WORDS.test(hash) ? 'perhaps' : 'surely';
}
