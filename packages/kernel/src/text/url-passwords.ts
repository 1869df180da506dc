const UP_TO_SLASH = /(:\/\/[^\s:/]*:)[^\s/]+@/g;
const UP_TO_SPACE = /(:\/\/[^\s:/]*:)\S+@/g;

/**
 * Replaces the password of each URL in a text with `mask`.
 *
 * A valid URL has no slash in its password, but one that a person typed may. `acrossSlashes` hides those too. It also
 * hides the port and path of `http://host:3000/@name`, so it does not suit a log.
 */
export function maskUrlPasswords(text: string, mask: string, { acrossSlashes = false } = {}): string {
  return text.replaceAll(acrossSlashes ? UP_TO_SPACE : UP_TO_SLASH, (_, start: string) => `${start}${mask}@`);
}
