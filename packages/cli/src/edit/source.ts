// The flags of `idunn edit` that change the source without an editor. They send what the dashboard's forms send.
import type { ChangeSettingsRequest, RefusalAnswer } from '@idunn/client';
import { type CommonOptions, refuse, show, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { inFleet, why } from '../secrets/secret.ts';
import { renderReview } from './edit.ts';

export interface SourceFlags extends CommonOptions {
  readonly repository?: string;
  readonly branch?: string;
  readonly hostKey?: string;
  readonly deployOnPush?: boolean;
  /** `false` with `--no-watch-paths`. */
  readonly watchPaths?: string[] | false;
  readonly reason?: string;
}

function editOf({ repository: origin, branch, hostKey, deployOnPush, watchPaths }: SourceFlags) {
  const named = { ...(branch && { branch }), ...(hostKey && { hostKey }) };
  return {
    ...(origin !== undefined && { repository: { origin, sharedCredential: true, ...named } }),
    ...(deployOnPush !== undefined && { deployOnPush }),
    ...(watchPaths !== undefined && { watchPaths: watchPaths || [] }),
  } satisfies Partial<ChangeSettingsRequest>;
}

/** The daemon words these remedies for the dashboard's form. */
function forCommand(refusal: RefusalAnswer): RefusalAnswer {
  const { deployKey, hostKey, fingerprint } = Object(refusal.detail) as Record<string, string | undefined>;
  const steps = [
    ...(hostKey ? [`If the host publishes the fingerprint ${fingerprint}, add: --host-key '${hostKey}'`] : []),
    ...(deployKey ? [`This key must be allowed to read the repository: ${deployKey}`] : []),
  ];
  if (steps.length > 0) return { ...refusal, remedy: steps.join('\n') };
  if (refusal.code === 'source-ref-missing') return { ...refusal, remedy: 'Name a branch that it has with --branch.' };
  const remedy = 'Check the address. If it is private, store a token that may read it: idunn secret git set HOST/OWNER';
  return refusal.code === 'source-access-denied' ? { ...refusal, remedy } : refusal;
}

export const editSource = (environment: Environment, target: string, flags: SourceFlags): Promise<number> =>
  inFleet(environment, flags, async (context) => {
    const base = await context.client.settings(target);
    if (!base.ok) return refuse(environment, context.json, withSuggestion(base.refusal));
    const request = { digest: base.value.digest, ...editOf(flags), ...why(flags) };
    const saved = await context.client.changeSettings(target, request);
    if (!saved.ok) return refuse(environment, context.json, forCommand(saved.refusal));
    return show(context, Promise.resolve(saved), (change) => [
      ...renderReview(change, context),
      change.changes.length === 0 ? 'The binding has these values already.' : `Saved the binding of ${target}.`,
    ]);
  });
