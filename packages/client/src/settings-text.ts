// Texts and parsers that the command line shares with the page's "Settings" tab.
import type { Webhook } from '@idunn/schemas';

const ON_GITEA = 'On Forgejo or Gitea: Settings > Webhooks > Add webhook. As custom events, choose Push and Delete.';
const PLACES = {
  github: 'On GitHub: Settings > Webhooks > Add webhook. The push event is enough.',
  gitlab: 'On GitLab: Settings > Webhooks > Add new webhook. Paste the secret as the token, and tick Push events.',
  forgejo: ON_GITEA,
  gitea: ON_GITEA,
} as const;

/** Says where to paste a webhook. If the forge is unknown, returns the instructions for every forge. */
export const webhookPlaces = (forge: Webhook['forge']): string[] =>
  forge === null ? [...new Set(Object.values(PLACES))] : [PLACES[forge]];

export const isPublicHook = (url: string | null): boolean =>
  url !== null && !/^https?:\/\/(?:127\.|localhost[:/]|\[::1\])/.test(url);

/** A key file in the format of `age-keygen`, with the command that restores from it. */
export const recoveryKeyText = (restore: string, recipient: string, key: string): string =>
  `# Opens the off-site backups of Idunn. On a new machine:\n#   ${restore}\n# public key: ${recipient}\n${key}\n`;

/** restic's password for a secret age key. It is a hash, so the server that keeps it cannot open what age encrypted. */
export async function resticPasswordOf(key: string): Promise<string> {
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(key));
  return Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Splits a typed command at spaces outside quotes. A backslash escapes only a space or a quote, because paths may
 * contain backslashes.
 */
export const splitWords = (line: string): string[] =>
  (line.match(/(?:\\[ '"]|"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    word.replaceAll(/\\([ '"])|"([^"]*)"|'([^']*)'/g, '$1$2$3'),
  );

/** Why a push was not deployed. */
export function whyPushSkipped({ changedFiles }: { readonly changedFiles: number }): string {
  if (changedFiles === 0) return 'it has the same files as the live commit';
  const files = changedFiles === 1 ? '1 file, which is' : `${changedFiles} files, all`;
  return `it differs from the live commit in ${files} outside the watch paths`;
}
