/** A package URL (ECMA-427) with its parts decoded, so that two spellings of one package are equal. */
export interface Purl {
  /** Type, namespace and name, in lower case. */
  readonly name: string;
  readonly version: string | null;
  readonly qualifiers: ReadonlyMap<string, string>;
}

const PURL_LIMIT = 8_192;
/** The `@` of an npm scope follows a slash, and many tools leave it unencoded. */
const NAME_AND_VERSION = String.raw`(?<path>[^?#]+?)(?:(?<!/)@(?<version>[^@?#]+))?`;
const FORM = new RegExp(
  String.raw`^pkg:/*(?<type>[a-z][a-z0-9.+-]*)/+${NAME_AND_VERSION}(?:\?(?<query>[^#]*))?(?:#.*)?$`,
  'i',
);

/**
 * Returns `null` if the text is not a package URL. The subpath is dropped, because a part of a package counts as the
 * package.
 */
export function parsePurl(text: string): Purl | null {
  if (text.length > PURL_LIMIT) return null;
  const { type, path, version, query = '' } = FORM.exec(text.trim())?.groups ?? {};
  if (type === undefined || path === undefined) return null;
  const fullName = `${type}/${decoded(path)}`.split('/').filter(Boolean).join('/').toLowerCase();
  const pairs = query.split('&').flatMap((pair) => {
    const [, key, value] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    return key === undefined || value === undefined ? [] : [[key.toLowerCase(), decoded(value)] as const];
  });
  return {
    // PyPI treats any run of these three characters as the same separator.
    name: fullName.startsWith('pypi/') ? fullName.replace(/[-_.]+/g, '-') : fullName,
    version: version === undefined ? null : decoded(version),
    qualifiers: new Map(pairs),
  };
}

/** Whether a rule is a package URL that can match. A pattern or a range would silently forbid nothing. */
export function isExactPurl(text: string): boolean {
  const purl = parsePurl(text);
  return purl !== null && !/[*<>^|\s]|@$/.test(purl.name) && !/^[~=]|[*<>^|,\s]|\.x$/.test(purl.version ?? '');
}

/**
 * Whether a rule covers a component with the same name. A rule without a version covers all versions. A version or
 * qualifier that the component omits counts as a match.
 */
export function covers(rule: Purl, component: Purl): boolean {
  const fits = (wanted: string | null, actual: string | null | undefined): boolean =>
    wanted === null || (actual ?? wanted) === wanted;
  return (
    fits(rule.version, component.version) &&
    [...rule.qualifiers].every(([key, value]) => fits(value, component.qualifiers.get(key)))
  );
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
