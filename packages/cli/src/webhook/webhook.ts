import type { Webhook } from '@idunn/client';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';

const ON_GITEA = 'On Forgejo or Gitea: Settings > Webhooks > Add webhook. As custom events, choose Push and Delete.';
const PLACES = {
  github: 'On GitHub: Settings > Webhooks > Add webhook. The push event is enough.',
  gitlab: 'On GitLab: Settings > Webhooks > Add new webhook. Paste the secret as the token, and tick Push events.',
  forgejo: ON_GITEA,
  gitea: ON_GITEA,
} as const;

/** `idunn webhook SERVICE`. The daemon makes the secret if the service has none. */
export async function showWebhook(
  environment: Environment,
  target: string,
  options: CommonOptions & { readonly rotate?: boolean },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.makeWebhook(target, { rotate: options.rotate === true }), render);
}

function render({ target, url, secret, forge, deploys, previews, statuses }: Webhook): string[] {
  const isLocal = /^https?:\/\/(?:127\.|localhost[:/]|\[::1\])/.test(url ?? '');
  return [
    `URL     ${url ?? 'none yet'}`,
    `Secret  ${secret}`,
    '',
    ...(url === null || isLocal
      ? ['The dashboard has no public address. Run idunn dashboard domain NAME, and then this command again.']
      : []),
    ...(url === null ? [] : ['Paste both into the repository’s settings.']),
    ...(url === null ? [] : new Set(forge === null ? Object.values(PLACES) : [PLACES[forge]])),
    '',
    deploys
      ? `A push to its branch deploys ${target} at once. Polling catches a lost delivery.`
      : `A push does not deploy ${target}. For that, add poll = "1h" to [source] in its binding.`,
    ...(previews ? ['A push updates the previews at once.'] : []),
    ...(statuses ? [] : ['For commit statuses, add [forge] with token = { secret = "forge-token" } to the binding.']),
  ];
}
