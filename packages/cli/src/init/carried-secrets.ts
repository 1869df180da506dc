// Handles the private values of a compose file: passwords, and values from a file that Git does not track.
import type { Doubt } from '@idunn/init';
import { openContext } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import type { PartDraft } from './drafts.ts';

/**
 * Stores only the secrets that have no value yet, so that a second run does not overwrite one that was changed since.
 * Returns warnings (doubts) about the secrets that kept their value or could not be stored.
 */
export async function storeSecrets(
  environment: Environment,
  drafts: readonly PartDraft[],
  fleet: string,
): Promise<readonly Doubt[]> {
  const doubts: Doubt[] = [];
  for (const { proposal, wiring } of drafts) {
    const values = Object.entries(wiring?.secrets ?? {});
    if (values.length === 0) continue;
    const opened = await openContext(environment, { fleet });
    const known = opened.ok ? await opened.value.client.secrets(proposal.target) : opened;
    const stored = known.ok ? known.value.secrets.flatMap(({ name, version }) => (version === null ? [] : name)) : [];
    const secrets = values
      .filter(([name]) => !stored.includes(name))
      .map(([name, value]) => ({ name, value: Buffer.from(value).toString('base64') }));
    const set =
      opened.ok && known.ok && secrets[0] ? await opened.value.client.setSecrets(proposal.target, { secrets }) : known;

    const kept = values.map(([name]) => name).filter((name) => stored.includes(name));
    if (kept.length > 0) {
      const what = `${proposal.target} keeps its stored ${kept.join(', ')}, also if your files now have other values`;
      doubts.push({ what, remedy: `To change one, run idunn secret set ${proposal.target} ${kept[0]}` });
    }
    if (set.ok) continue;
    const names = secrets.map(({ name }) => name).join(', ');
    const what = `${proposal.target} lacks the secrets ${names}: ${set.refusal.reason}`;
    doubts.push({ what, remedy: 'Repeat this command while the daemon runs. It then stores them.', isBlocking: true });
  }
  return doubts;
}

/**
 * Hides private values in the report. An image's name may contain a private variable. The binding needs its value, but
 * the output shows only the variable.
 */
export function withoutPrivate<T>(report: T, drafts: readonly PartDraft[]): T {
  const images = drafts.flatMap(({ wiring }) => wiring?.ready ?? []);
  const hide = (text: string): string =>
    images.reduce((all, image) => all.replaceAll(`"${image.text}"`, () => `"${image.shown}"`), text);
  return JSON.parse(JSON.stringify(report), (_, value) => (typeof value === 'string' ? hide(value) : value)) as T;
}
