import type { ChangeSettingsRequest } from '@idunn/client';
import { type CommonOptions, refuse, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { inFleet, why } from '../secrets/secret.ts';

/** `idunn rollout enable`, and with `null` `idunn rollout disable`. Neither restarts anything. */
export const setCanary = (
  environment: Environment,
  target: string,
  canary: NonNullable<ChangeSettingsRequest['canary']> | null,
  options: CommonOptions & { readonly reason?: string },
): Promise<number> =>
  inFleet(environment, options, async ({ client, json }) => {
    const settings = await client.settings(target);
    if (!settings.ok) return refuse(environment, json, withSuggestion(settings.refusal));
    const saved = await client.changeSettings(target, { digest: settings.value.digest, canary, ...why(options) });
    if (!saved.ok) return refuse(environment, json, saved.refusal);
    if (json) printJson(environment, saved.value);
    else printLines(environment.out, saved.value.notes);
    return EXIT.done;
  });
