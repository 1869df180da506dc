import type { Webhook } from '@idunn/client';
import { isPublicHook, webhookPlaces } from '@idunn/client/words';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';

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
  return [
    `URL     ${url ?? 'none yet'}`,
    `Secret  ${secret}`,
    '',
    ...(!isPublicHook(url)
      ? ['The dashboard has no public address. Run idunn dashboard domain NAME, and then this command again.']
      : []),
    ...(url === null ? [] : ['Paste both into the repository’s settings.']),
    ...(url === null ? [] : webhookPlaces(forge)),
    '',
    deploys
      ? `A push to its branch deploys ${target} at once. Polling catches a lost delivery.`
      : `A push does not deploy ${target}. For that, add deploy_on_push = true to [source] with idunn edit.`,
    ...(previews ? ['A push updates the previews at once.'] : []),
    ...(statuses ? [] : ['For commit statuses, add token = { secret = "forge-token" } to [forge] with idunn edit.']),
  ];
}
