const HOST = String.raw`(?:[\w.-]+|\[[\da-fA-F:]+\])(?::\d{1,5})?`;
/** Hosts, a path and the start of a query, as in `db:5432/shop?user=`. A later at sign belongs to the query. */
const HOSTS_AND_QUERY = String.raw`${HOST}(?:,${HOST})*(?:/[^\s"@?]*)?\?[\w.-]+=`;

const UP_TO_SLASH = new RegExp(
  String.raw`(://(?!${HOSTS_AND_QUERY})[^\s:/]*:)(?:[^\s/]+?@(?=${HOSTS_AND_QUERY})|[^\s/]+@)`,
  'g',
);
const UP_TO_SPACE = /(:\/\/[^\s:/]*:)\S+@/g;

/** A host and port under a scheme whose paths often have an at sign, as in `http://host:3000/react@19`. */
const WEB_ADDRESS = String.raw`(?<=https?|wss?|docker|oci)://[^\s:/]+:\d{1,5}[/?#]`;
/** A password up to the last at sign that does not begin a path segment. A quote ends a URL in JSON. */
const WITH_SLASH_INSIDE = String.raw`[^\s"]*[^\s"/]@`;
const WITH_SLASH_AT_END = String.raw`(?!\d{1,5}/)[^\s"@]*/@`;
/** A password up to the first at sign that hosts and a query follow. */
const BEFORE_HOSTS_AND_QUERY = String.raw`(?:${WITH_SLASH_AT_END}|[^\s"]*?[^\s"/]@)(?=${HOSTS_AND_QUERY})`;
const PASSWORD = [BEFORE_HOSTS_AND_QUERY, WITH_SLASH_INSIDE, WITH_SLASH_AT_END].join('|');
const WITH_SLASH = new RegExp(
  String.raw`(?!${WEB_ADDRESS}|://${HOSTS_AND_QUERY})(://[^\s:/["]*:)(?:${PASSWORD})`,
  'gi',
);

/**
 * Replaces the password of each URL in a text with `mask`.
 *
 * A valid URL has no slash in its password, but one that a person typed may. Such a password is hidden unless it reads
 * as a port with a path or a query, as in `http://host:3000/@name`. `evenIfPort` hides that too, so it does not suit
 * a log.
 */
export function maskUrlPasswords(text: string, mask: string, { evenIfPort = false } = {}): string {
  const masked = (_: string, start: string): string => `${start}${mask}@`;
  if (evenIfPort) return text.replaceAll(UP_TO_SPACE, masked);
  return text.replaceAll(WITH_SLASH, masked).replaceAll(UP_TO_SLASH, masked);
}
