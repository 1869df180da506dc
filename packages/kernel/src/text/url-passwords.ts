const UP_TO_SLASH = /(:\/\/[^\s:/]*:)[^\s/]+@/g;
const UP_TO_SPACE = /(:\/\/[^\s:/]*:)\S+@/g;

/** A host and port under a scheme whose paths often have an at sign, as in `http://host:3000/react@19`. */
const WEB_ADDRESS = String.raw`(?<=https?|wss?|docker|oci)://[^\s:/]+:\d{1,5}[/?#]`;
/** A password up to the last at sign that does not begin a path segment. A quote ends a URL in JSON. */
const WITH_SLASH_INSIDE = String.raw`[^\s"]*[^\s"/]@`;
const WITH_SLASH_AT_END = String.raw`(?!\d{1,5}/)[^\s"@]*/@`;
const WITH_SLASH = new RegExp(
  String.raw`(?!${WEB_ADDRESS})(://[^\s:/["]*:)(?:${WITH_SLASH_INSIDE}|${WITH_SLASH_AT_END})`,
  'gi',
);

/**
 * Replaces the password of each URL in a text with `mask`.
 *
 * A valid URL has no slash in its password, but one that a person typed may. Such a password is hidden unless it reads
 * as a port and a path, as in `http://host:3000/@name`. `evenIfPort` hides that too, so it does not suit a log.
 */
export function maskUrlPasswords(text: string, mask: string, { evenIfPort = false } = {}): string {
  const masked = (_: string, start: string): string => `${start}${mask}@`;
  if (evenIfPort) return text.replaceAll(UP_TO_SPACE, masked);
  return text.replaceAll(WITH_SLASH, masked).replaceAll(UP_TO_SLASH, masked);
}
